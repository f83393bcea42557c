/**
 * Decodes HPACK's Huffman code (RFC 7541 appendix B) for printable ASCII. The code is canonical, so the code lengths
 * alone define it.
 */

/** Symbols by code length. Longer codes are for bytes that never occur in these headers. */
const symbolsByLength: Readonly<Record<number, string>> = {
  5: '012aceiost',
  6: ' %-./3456789=A_bdfghlmnpru',
  7: ':BCDEFGHIJKLMNOPQRSTUVWYjkqvwxyz',
  8: '&*,;XZ',
  10: '!"()?',
  11: "'+|",
  12: '#>',
  13: '\0$@[]~',
  14: '^}',
  15: '<`{',
};
const longest = 15;

/** By length: the first code, and the symbols with consecutive codes from there. */
const codes: { readonly first: number; readonly symbols: string }[] = [];
let next = 0;
for (let length = 0; length <= longest; length++) {
  next *= 2;
  const symbols = symbolsByLength[length] ?? '';
  codes.push({ first: next, symbols });
  next += symbols.length;
}

/** @throws Error if the bytes are not Huffman-coded printable ASCII */
export function huffmanText(bytes: Uint8Array): string {
  let text = '';
  let code = 0;
  let length = 0;
  for (const byte of bytes)
    for (let bit = 7; bit >= 0; bit--) {
      code = code * 2 + ((byte >> bit) & 1);
      length++;
      const found = codes[length];
      if (!found) throw new Error('a header is not printable ASCII in HPACK’s Huffman code');
      if (code - found.first < found.symbols.length) {
        text += found.symbols[code - found.first];
        code = 0;
        length = 0;
      }
    }
  // The padding must be a prefix of the EOS code, which is all ones.
  if (length > 7 || code !== 2 ** length - 1) throw new Error('a header ends in the middle of a Huffman code');
  return text;
}
