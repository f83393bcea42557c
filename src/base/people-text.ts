/**
 * Text in files that people save. Editors write several encodings; a byte order mark says for certain which, and without one a file is UTF-8 or of
 * unknown encoding.
 */
import { isUtf8 } from 'node:buffer';
import { candidateEncodings, listOfEncodings, unmarkedUtf16 } from './encodings.js';

export interface PeopleText {
  /** Without its mark, and with U+FFFD for what cannot be read. */
  readonly text: string;
  /** Completes "FILE …": in which encoding it seems to be, and what to do. Undefined: all is read. */
  readonly problem: string | undefined;
}

const marks = [
  { encoding: 'utf-8', mark: Buffer.from([0xef, 0xbb, 0xbf]) },
  { encoding: 'utf-16le', mark: Buffer.from([0xff, 0xfe]) },
  { encoding: 'utf-16be', mark: Buffer.from([0xfe, 0xff]) },
] as const;

/** What its byte order mark says. */
export function markedEncoding(bytes: Uint8Array): (typeof marks)[number]['encoding'] | undefined {
  return marks.find(({ mark }) => mark.equals(bytes.subarray(0, mark.length)))?.encoding;
}

export function readPeopleText(bytes: Uint8Array): PeopleText {
  const encoding = markedEncoding(bytes) ?? 'utf-8';
  const text = new TextDecoder(encoding).decode(bytes);
  if (encoding !== 'utf-8' || (isUtf8(bytes) && !unmarkedUtf16(bytes))) return { text, problem: undefined };
  const candidates = candidateEncodings(bytes);
  const seems = candidates.length === 0 ? '' : ` but seems to be ${listOfEncodings(candidates)}`;
  return { text, problem: `is not UTF-8${seems}: save it as UTF-8` };
}

/** Explains why programs that read UTF-8 will misread this text; completes "the value …". Returns undefined for UTF-8 and for binary data. */
export function strangeEncoding(bytes: Uint8Array): string | undefined {
  const marked = markedEncoding(bytes);
  if (marked === 'utf-8') return 'begins with a byte order mark, which many programs take for a part of it';
  const candidates = marked ? [marked.toUpperCase()] : candidateEncodings(bytes);
  return candidates.length === 0 ? undefined : `seems to be ${listOfEncodings(candidates)}, not UTF-8`;
}
