/**
 * A document's bytes as text, and back. A textarea knows only "\n" and no byte order mark; what was not edited must still be published as it was, byte for
 * byte.
 */
import { lineDiff } from '../../base/line-diff.js';

const encodings = {
  'UTF-8 with a byte order mark': { label: 'utf-8', mark: [0xef, 0xbb, 0xbf] },
  'UTF-16LE': { label: 'utf-16le', mark: [0xff, 0xfe] },
  'UTF-16BE': { label: 'utf-16be', mark: [0xfe, 0xff] },
  'UTF-8': { label: 'utf-8', mark: [] },
} as const;
type Encoding = keyof typeof encodings;

export interface Content {
  readonly bytes: Uint8Array<ArrayBuffer>;
  /** Lines end with "\n". Undefined: the bytes are no text in an encoding that is certain. */
  readonly text: string | undefined;
  readonly encoding: Encoding;
  /** What each line really ends with. */
  readonly endings: readonly string[];
  /** Why the page does not have the bytes. */
  readonly hidden?: 'secret' | 'forgotten';
}

const lineEnd = /\r\n?|\n/g;

export function contentOf(bytes: Uint8Array<ArrayBuffer>): Content {
  const isMarked = (name: Encoding) => encodings[name].mark.every((byte, i) => bytes[i] === byte);
  const encoding = (Object.keys(encodings) as Encoding[]).find(isMarked) ?? 'UTF-8';
  const text = decoded(bytes, encoding);
  return { bytes, encoding, text: text?.replace(lineEnd, '\n'), endings: text?.match(lineEnd) ?? [] };
}

export const noContent = contentOf(new Uint8Array());
export const secretContent: Content = { ...noContent, hidden: 'secret' };

/** Another text in the encoding of `original`. Lines that stay keep their ends, new ones end as the first does. */
export function withText(original: Content, text: string): Content {
  if (text === original.text) return original;
  const endings = keptEndings(original, text);
  let line = 0;
  const ended = text.replaceAll('\n', () => endings[line++] ?? original.endings[0] ?? '\n');
  return contentOf(encoded(ended, original.encoding));
}

export function isSame({ bytes: one }: Content, { bytes: other }: Content): boolean {
  return one.length === other.length && one.every((byte, i) => byte === other[i]);
}

/** What cannot be seen in the text, such as "UTF-16LE, CRLF". */
export function formOf({ text, encoding, endings }: Content): string {
  if (text === undefined) return 'binary';
  const names = [...new Set(endings)].map((ending) => ending.replace('\r', 'CR').replace('\n', 'LF'));
  return `${encoding}, ${names.sort().join(' and ') || 'LF'}`;
}

function keptEndings({ text: before = '', endings }: Content, text: string): (string | undefined)[] {
  if (endings.every((ending) => ending === endings[0])) return [];
  const kept: (string | undefined)[] = [];
  let line = 0;
  for (const { kind } of lineDiff(before.split('\n'), text.split('\n'))) {
    if (kind !== 'removed') kept.push(kind === 'same' ? endings[line] : undefined);
    if (kind !== 'added') line++;
  }
  return kept;
}

function decoded(bytes: Uint8Array, encoding: Encoding): string | undefined {
  try {
    const text = new TextDecoder(encodings[encoding].label, { fatal: true }).decode(bytes);
    return text.includes('\0') ? undefined : text;
  } catch {
    return undefined;
  }
}

function encoded(text: string, encoding: Encoding): Uint8Array<ArrayBuffer> {
  const marked = encoding === 'UTF-8' ? text : `\ufeff${text}`;
  if (encodings[encoding].label === 'utf-8') return new Uint8Array(new TextEncoder().encode(marked));
  const units = new DataView(new ArrayBuffer(2 * marked.length));
  for (let i = 0; i < marked.length; i++) units.setUint16(2 * i, marked.charCodeAt(i), encoding === 'UTF-16LE');
  return new Uint8Array(units.buffer);
}
