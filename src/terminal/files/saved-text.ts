/**
 * Undoes editor artifacts, which are not intended changes: a byte order mark, UTF-16, CRLF, and a newline after a
 * single line.
 */
import { isUtf8 } from 'node:buffer';
import { asBuffer } from '../../base/bytes.js';
import { decodeTextFile } from '../../base/system/text-file.js';
import { bomEncoding } from '../../base/text/byte-order-mark.js';

/** Matches control characters that do not occur in text, and the replacement character for undecodable bytes. */
const nonText = /[^\P{Cc}\t\n\f\r]|\uFFFD/u;

/** Random bytes, such as a key, may start like UTF-16 and decode without an error. But they then have next to no ASCII. */
const plausibleText = /^\p{ASCII}*$|\p{ASCII}.*\p{ASCII}/su;

const xmlEncoding = /^(<\?xml\s[^>]*?\bencoding\s*=\s*["'])([\w.:-]+)/;

/** Rewrites an XML declaration to say UTF-8. Otherwise an XML parser would misread the converted text. */
export function declaringUtf8(text: string): string {
  return text.replace(xmlEncoding, (all, before: string, label: string) =>
    /^utf-8$/i.test(label) ? all : `${before}UTF-8`,
  );
}

/** Returns undefined if the bytes are not text, or their encoding is unknown. */
function textIn(bytes: Uint8Array): string | undefined {
  const { text, problem } = decodeTextFile(bytes);
  if (problem !== undefined || nonText.test(text)) return undefined;
  if (!isUtf8(bytes) && !plausibleText.test(text)) return undefined;
  return bomEncoding(bytes) ? declaringUtf8(text) : text;
}

/** Converts text that has a byte order mark to UTF-8 without one. Anything else is returned unchanged. */
export function withoutByteOrderMark(saved: Uint8Array): Uint8Array {
  const text = bomEncoding(saved) && textIn(saved);
  return text === undefined ? saved : Buffer.from(text);
}

/** Strips the trailing newline from a single line. Multi-line text is returned unchanged. */
export function bareLine(text: string): string {
  return /^([^\r\n]*)\r?\n$/.exec(text)?.[1] ?? text;
}

/** Applies `bareLine` to UTF-8 text without a byte order mark. Anything else is returned unchanged. */
export function withoutFinalNewline(saved: Uint8Array): Uint8Array {
  const text = bomEncoding(saved) ? undefined : textIn(saved);
  return text === undefined ? saved : Buffer.from(bareLine(text));
}

/** Returns every value that an editor could have saved as these bytes. */
export function possibleOriginals(saved: Uint8Array): Uint8Array[] {
  const text = textIn(saved);
  if (text === undefined) return [saved];
  return [
    saved,
    ...[...new Set([text, text.replaceAll('\r\n', '\n'), bareLine(text)])].map((each) => Buffer.from(each)),
  ];
}

/** Removes the editor artifacts that the previous value did not already have. */
export function withoutEditorArtifacts(saved: Uint8Array, before: Uint8Array | undefined): Uint8Array {
  const text = textIn(saved);
  if (text === undefined || (before && (bomEncoding(before) || !isUtf8(before)))) return saved;
  const had = (end: string) => before !== undefined && asBuffer(before).includes(end);
  const lines = had('\r\n') ? text : text.replaceAll('\r\n', '\n');
  return Buffer.from(before && !had('\n') ? bareLine(lines) : lines);
}

/** Describes what `withoutEditorArtifacts` has changed. */
export function conversionsOf(saved: Uint8Array, result: Uint8Array): string[] {
  if (Buffer.compare(saved, result) === 0) return [];
  const [before, after] = [decodeTextFile(saved).text, decodeTextFile(result).text];
  const hasLostMark = bomEncoding(saved) && !bomEncoding(result);
  const hasLostNewline = before.endsWith('\n') && !after.endsWith('\n');
  return [
    hasLostMark && (isUtf8(saved) ? 'removes the byte order mark' : 'converts UTF-16 to UTF-8'),
    !hasLostNewline && before.includes('\r\n') && !after.includes('\r\n') && 'converts CRLF to LF',
    hasLostNewline && 'removes the final newline',
  ].filter((each) => typeof each === 'string');
}
