/**
 * Converts files to UTF-8 for `--encoding` and `--to-utf8`. The encoding is never guessed. Import this module lazily
 * where startup time matters, because it loads the tables of all encodings.
 */
import { isAscii, isUtf8 } from 'node:buffer';
import { TextDecoder } from '@exodus/bytes/encoding.js';
import { bomEncoding } from '../../base/text/byte-order-mark.js';
import { CommandError, CommandExit } from '../exit-codes.js';
import { escapeControls } from '../output/table.js';
import { declaringUtf8 } from './saved-text.js';

/** Returns the text of the bytes, or undefined if they are not text. With `stream`, more bytes follow. */
export type Decode = (bytes: Uint8Array, stream?: boolean) => string | undefined;

/**
 * Returns the decoder for input that starts with `head`. A byte order mark overrides `given`.
 * @param name identifies the input in messages
 * @throws CommandError if the byte order is unknown
 */
export function decoderFor(name: string, head: Uint8Array, given = 'utf-8'): { encoding: string; decode: Decode } {
  const encoding = bomEncoding(head) ?? given;
  // ASCII text would decode without an error in either order.
  if (encoding === 'utf-16') throw usage(`${name} has no byte order mark: specify --encoding utf-16le or utf-16be`);
  const decoder = new TextDecoder(encoding, { fatal: true });
  // Text has no NUL. The Encoding Standard maps the unassigned bytes of legacy encodings to C1 controls.
  const notText = encoding.startsWith('utf') ? /\0/ : /[\0\x80-\x9f]/;
  const decode: Decode = (bytes, stream) => {
    try {
      const text = decoder.decode(bytes, { stream });
      return notText.test(text) ? undefined : text;
    } catch {
      return undefined;
    }
  };
  return { encoding, decode };
}

export function notValid(name: string, encoding: string): CommandError {
  return usage(`${name} is not valid ${encoding} text: specify its encoding with --encoding`);
}

function usage(message: string): CommandError {
  return new CommandError(escapeControls(message), CommandExit.USAGE);
}

/** Converts one value. @throws CommandError if the bytes are not valid in their encoding */
export function toUtf8(name: string, bytes: Uint8Array, given?: string): Uint8Array {
  const { encoding, decode } = decoderFor(name, bytes, given);
  const text = decode(bytes);
  if (text === undefined) throw notValid(name, encoding);
  return Buffer.from(declaringUtf8(text));
}

/** Converts one of many files. Directories and archives mix encodings, so UTF-8 and binary files are left unchanged. */
export function fileToUtf8(name: string, bytes: Uint8Array, given: string | undefined): Uint8Array {
  if (given === undefined) return bytes;
  if (bomEncoding(bytes)) return toUtf8(name, bytes);
  if (isUtf8(bytes) && !bytes.includes(0)) return bytes;
  const isBinary = given.startsWith('utf-16') ? !isValid(name, bytes, given) : bytes.includes(0);
  return isBinary ? bytes : toUtf8(name, bytes, given);
}

/** True if the bytes are valid both as UTF-8 and in the given encoding, with different results. */
export function isAlsoUtf8(bytes: Uint8Array, given: string | undefined): boolean {
  if (given === undefined || given.startsWith('utf') || bomEncoding(bytes)) return false;
  return !isAscii(bytes) && isUtf8(bytes) && isValid('', bytes, given);
}

function isValid(name: string, bytes: Uint8Array, given: string): boolean {
  return decoderFor(name, bytes, given).decode(bytes) !== undefined;
}

export function keptAsUtf8(name: string, given: string | undefined): string {
  return `${name} is valid UTF-8 and is not converted; if it really is ${given}, use "quorate config put --encoding"`;
}
