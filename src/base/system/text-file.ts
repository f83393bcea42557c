/** Decodes text files. A file is UTF-8, unless its byte order mark names another encoding. */
import { bomEncoding } from '../text/byte-order-mark.js';

export interface DecodedText {
  /** The text without its byte order mark, and with U+FFFD in place of undecodable bytes. */
  readonly text: string;
  /** An error message to follow the file name. Undefined if the file decoded cleanly. */
  readonly problem: string | undefined;
}

export function decodeTextFile(bytes: Uint8Array): DecodedText {
  const encoding = bomEncoding(bytes) ?? 'utf-8';
  const name = encoding.toUpperCase();
  try {
    const text = new TextDecoder(encoding, { fatal: true }).decode(bytes);
    // ASCII in a wider encoding decodes without an error, but starts with a NUL. A later one is left to the parser.
    const isWider = text.slice(0, 2).includes('\0');
    return { text, problem: isWider ? `is not ${name} text (it has NUL bytes): save it as UTF-8` : undefined };
  } catch {
    return { text: new TextDecoder(encoding).decode(bytes), problem: `is not ${name}: save it as UTF-8` };
  }
}

/**
 * Returns a warning, worded to follow "the value", if programs that expect UTF-8 would misread these bytes.
 * @param mustBeText if false, bytes with ASCII control characters are binary data, and get no warning
 */
export function strangeEncoding(bytes: Uint8Array, mustBeText = false): string | undefined {
  const marked = bomEncoding(bytes);
  if (marked === 'utf-8') return 'starts with a byte order mark, which many programs treat as part of the content';
  if (marked) return `is ${marked.toUpperCase()}, not UTF-8`;
  const { text, problem } = decodeTextFile(bytes);
  return problem && (mustBeText || !/[^\P{Cc}\t\n\f\r\x80-\x9f]/u.test(text)) ? 'is not UTF-8 text' : undefined;
}
