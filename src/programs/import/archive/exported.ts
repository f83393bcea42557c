import { decodeTextFile } from '../../../base/system/text-file.js';
import { CommandError, CommandExit } from '../../../terminal/exit-codes.js';
import { fileToUtf8 } from '../../../terminal/files/to-utf8.js';
import { escapeControls } from '../../../terminal/output/table.js';

/** A document read from another system's export. */
export interface Exported {
  /** The path in the archive. */
  readonly path: string;
  /** `namespace/key`, not yet validated. */
  readonly name: string;
  /** Undefined if the document is skipped. */
  readonly value: Uint8Array | undefined;
  readonly contentType: string;
  readonly secret?: boolean;
  /** The associated Apollo public namespace. This document overrides some of its keys, or replaces it entirely. */
  readonly associated?: { readonly name: string; readonly byKey: boolean } | undefined;
  /** Becomes the comment of the published version. */
  readonly description?: string | undefined;
  /** A note to show to the user who runs the import. */
  readonly note?: string | undefined;
}

/** A part of the source that its export lacks. */
export interface Gap {
  /** The document's name, or a pattern for several. Undefined if the whole export is affected. */
  readonly name?: string;
  readonly missing: string;
}

export function textOf(path: string, bytes: Uint8Array, encoding: string | undefined): string {
  const { text, problem } = decodeTextFile(fileToUtf8(path, bytes, encoding));
  if (problem) throw unreadable(path, `${problem}, or use --encoding`);
  return text;
}

export function unreadable(path: string, problem: string): CommandError {
  return new CommandError(escapeControls(`${path} in the archive ${problem}`), CommandExit.USAGE);
}
