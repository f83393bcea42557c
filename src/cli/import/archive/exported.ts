import { contentTypeFor } from '../../../base/content-type.js';
import { readPeopleText } from '../../../base/people-text.js';
import { CommandError, CommandExit } from '../../exit-codes.js';
import { escapeControls } from '../../table.js';
import { fileToUtf8 } from '../../to-utf8.js';

/** A document in the export of another system. */
export interface Exported {
  /** In the archive. */
  readonly path: string;
  /** `namespace/key`, not yet checked. */
  readonly name: string;
  /** Undefined: it is left out. */
  readonly value: Uint8Array | undefined;
  readonly contentType: string;
  readonly secret?: boolean;
  /** The public namespace of Apollo that it is associated with: it overrides some of its keys, or replaces it whole. */
  readonly associated?: { readonly name: string; readonly byKey: boolean } | undefined;
  /** Becomes the comment of its version. */
  readonly description?: string | undefined;
  /** For the person who imports it. */
  readonly note?: string | undefined;
}

/** @param format its name, or a name that ends with it */
export function contentTypeOf(format: string): string | undefined {
  return /(?:^|\.)html$/i.test(format) ? 'text/html' : contentTypeFor(`.${format}`) || undefined;
}

export function textOf(path: string, bytes: Uint8Array, encoding: string | undefined): string {
  const { text, problem } = readPeopleText(fileToUtf8(path, bytes, encoding));
  if (problem) throw unreadable(path, `${problem}, or give --encoding`);
  return text;
}

export function unreadable(path: string, problem: string): CommandError {
  return new CommandError(escapeControls(`${path} in the archive ${problem}`), CommandExit.USAGE);
}
