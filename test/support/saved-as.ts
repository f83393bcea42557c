/** Encodes text the way various editors save it. */
const encoders = {
  'UTF-8': (text: string) => Buffer.from(text, 'utf8'),
  'UTF-8 with a mark': (text: string) => Buffer.from(`\uFEFF${text}`, 'utf8'),
  'UTF-16LE': (text: string) => Buffer.from(text, 'utf16le'),
  'UTF-16LE with a mark': (text: string) => Buffer.from(`\uFEFF${text}`, 'utf16le'),
  'UTF-16BE': (text: string) => Buffer.from(text, 'utf16le').swap16(),
  'UTF-16BE with a mark': (text: string) => Buffer.from(`\uFEFF${text}`, 'utf16le').swap16(),
  // Supports only Latin-1 characters and the euro sign.
  'Windows-1252': (text: string) => Buffer.from(text.replaceAll('€', '\x80'), 'latin1'),
} as const;
export type Encoding = keyof typeof encoders;

export function savedAs(encoding: Encoding, text: string): Buffer {
  return encoders[encoding](text);
}

/** The encodings that are read without `--encoding`. */
export const unambiguousEncodings = [
  'UTF-8',
  'UTF-8 with a mark',
  'UTF-16LE with a mark',
  'UTF-16BE with a mark',
] as const;
