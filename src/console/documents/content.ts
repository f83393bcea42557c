/**
 * Converts a document's bytes to text and back. The editor normalizes line endings and has no byte order mark, but
 * unedited parts must be published byte for byte.
 */
import { bomEncoding } from '../../base/text/byte-order-mark.js';
import { editsOf } from './edits.js';

const markNames = { 'utf-8': 'UTF-8 with a byte order mark', 'utf-16le': 'UTF-16LE', 'utf-16be': 'UTF-16BE' } as const;
type Encoding = 'UTF-8' | (typeof markNames)[keyof typeof markNames];

export interface Content {
  readonly bytes: Uint8Array<ArrayBuffer>;
  /** The text with "\n" line endings, or undefined if the bytes are not text in a recognized encoding. */
  readonly text: string | undefined;
  readonly encoding: Encoding;
  /** The original line ending of each line. */
  readonly endings: readonly string[];
  /** The reason why the bytes are unavailable. */
  readonly hidden?: 'secret' | 'forgotten';
}

const lineEnd = /\r\n?|\n/g;

export function contentOf(bytes: Uint8Array<ArrayBuffer>): Content {
  const mark = bomEncoding(bytes);
  const encoding = mark ? markNames[mark] : 'UTF-8';
  const text = decoded(bytes, mark ?? 'utf-8');
  return { bytes, encoding, text: text?.replace(lineEnd, '\n'), endings: text?.match(lineEnd) ?? [] };
}

export const noContent = contentOf(new Uint8Array());
export const secretContent: Content = { ...noContent, hidden: 'secret' };

/**
 * Encodes new text like `original`. Existing lines keep their line endings, and new lines use the first line's ending.
 */
export function withText(original: Content, text: string): Content {
  if (text === original.text) return original;
  const [first = '\n'] = original.endings;
  const isUniform = original.endings.every((ending) => ending === first);
  const ended = isUniform ? text.replaceAll('\n', first) : withMixedEndings(original, text, first);
  return contentOf(encoded(ended, original.encoding));
}

export function isSame({ bytes: one }: Content, { bytes: other }: Content): boolean {
  return one.length === other.length && one.every((byte, i) => byte === other[i]);
}

/** Describes the encoding and line endings, such as "UTF-16LE, CRLF". */
export function formOf({ text, encoding, endings }: Content): string {
  if (text === undefined) return 'binary';
  const names = [...new Set(endings)].map((ending) => ending.replace('\r', 'CR').replace('\n', 'LF'));
  return `${encoding}, ${names.sort().join(' and ') || 'LF'}`;
}

function withMixedEndings({ text: before = '', endings }: Content, text: string, fallback: string): string {
  const kept: (string | undefined)[] = [];
  let line = 0;
  for (const { from, to, lines } of editsOf(before, text)) {
    while (line < from) kept.push(endings[line++]);
    for (let at = from; at < from + lines.length; at++) kept.push(at < to ? endings[at] : undefined);
    line = to;
  }
  while (line < endings.length) kept.push(endings[line++]);
  let next = 0;
  let previous = '';
  return text.replaceAll('\n', (_, offset: number) => {
    const ending = kept[next++] ?? fallback;
    // After a CR, the LF of an empty line would form a CRLF with it, and the line would disappear.
    if (previous !== '\r' || ending !== '\n' || text[offset - 1] !== '\n') previous = ending;
    return previous;
  });
}

function decoded(bytes: Uint8Array, label: string): string | undefined {
  try {
    const text = new TextDecoder(label, { fatal: true }).decode(bytes);
    return text.includes('\0') ? undefined : text;
  } catch {
    return undefined;
  }
}

function encoded(text: string, encoding: Encoding): Uint8Array<ArrayBuffer> {
  const marked = encoding === 'UTF-8' ? text : `\ufeff${text}`;
  if (encoding.startsWith('UTF-8')) return new Uint8Array(new TextEncoder().encode(marked));
  const units = new DataView(new ArrayBuffer(2 * marked.length));
  for (let i = 0; i < marked.length; i++) units.setUint16(2 * i, marked.charCodeAt(i), encoding === 'UTF-16LE');
  return new Uint8Array(units.buffer);
}
