/** What editors add to a text unasked: a byte order mark or UTF-16, CRLF, and a newline after a single line. None of it is a change that anybody meant. */
import { isUtf8 } from 'node:buffer';
import { asBuffer } from '../base/bytes.js';
import { markedEncoding, readPeopleText } from '../base/people-text.js';
import { declaringUtf8 } from './to-utf8.js';

/** Controls that nobody types, and what could not be decoded. */
const noText = /[^\P{Cc}\t\n\f\r]|\uFFFD/u;

/** Undefined: the bytes are no text, or of an unknown encoding. */
function textIn(bytes: Uint8Array): string | undefined {
  const { text, problem } = readPeopleText(bytes);
  if (problem !== undefined || noText.test(text)) return undefined;
  return markedEncoding(bytes) ? declaringUtf8(text) : text;
}

/** A single line without its end; several as they are. */
export function bareLine(text: string): string {
  return /^([^\r\n]*)\r?\n$/.exec(text)?.[1] ?? text;
}

/** All values that an editor may have saved as these bytes. */
export function possibleOriginals(saved: Uint8Array): Uint8Array[] {
  const text = textIn(saved);
  if (text === undefined) return [saved];
  return [
    saved,
    ...[...new Set([text, text.replaceAll('\r\n', '\n'), bareLine(text)])].map((each) => Buffer.from(each)),
  ];
}

/** Without those additions, as far as the value before did not have them. */
export function asMeant(saved: Uint8Array, before: Uint8Array | undefined): Uint8Array {
  const text = textIn(saved);
  if (text === undefined || (before && (markedEncoding(before) || !isUtf8(before)))) return saved;
  const had = (end: string) => before !== undefined && asBuffer(before).includes(end);
  const lines = had('\r\n') ? text : text.replaceAll('\r\n', '\n');
  return Buffer.from(before && !had('\n') ? bareLine(lines) : lines);
}
