import { readPeopleText } from '../../../base/people-text.js';
import { CommandError, CommandExit } from '../../exit-codes.js';
import { escapeControls } from '../../table.js';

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
  /** It has only what differs from the document of this name. */
  readonly overrides?: string | undefined;
  /** For the person who imports it. */
  readonly note?: string | undefined;
}

const contentTypes = new Map([
  ['json', 'application/json'],
  ['yaml', 'application/yaml'],
  ['yml', 'application/yaml'],
  ['toml', 'application/toml'],
  ['xml', 'application/xml'],
  ['html', 'text/html'],
  ['properties', 'text/x-java-properties'],
]);

/** @param format its name, or a name that ends with it */
export function contentTypeOf(format: string): string | undefined {
  return contentTypes.get(format.slice(format.lastIndexOf('.') + 1).toLowerCase());
}

export function textOf(path: string, bytes: Uint8Array): string {
  const { text, problem } = readPeopleText(bytes);
  if (problem) throw unreadable(path, problem);
  return text;
}

export function unreadable(path: string, problem: string): CommandError {
  return new CommandError(escapeControls(`${path} in the archive ${problem}`), CommandExit.USAGE);
}
