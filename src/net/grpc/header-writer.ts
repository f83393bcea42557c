/** Encodes headers as literals without indexing (RFC 7541 §6.2.2), so the same bytes work on every connection. */

/** The index of content-type in the HPACK static table. */
const contentTypeIndex = 31;

/** @param value latin1 characters */
export function literal(name: string, value: string): Buffer {
  return Buffer.concat([Buffer.of(0), stringOf(name), stringOf(value)]);
}

/** Encodes a field whose name is in the static table. `nameIndex` must be below 15. */
export function literalOf(nameIndex: number, value: string): Buffer {
  return Buffer.concat([Buffer.of(nameIndex), stringOf(value)]);
}

export const contentType = Buffer.concat([Buffer.of(0x0f, contentTypeIndex - 0x0f), stringOf('application/grpc')]);

/** Encodes text metadata fields. */
export function literals(fields: Readonly<Record<string, string>>): Buffer {
  return Buffer.concat(Object.entries(fields).map(([name, value]) => literal(name, value)));
}

/** Encodes a dynamic table size update (RFC 7541 §6.3). */
export function tableSizeUpdate(bytes: number): Buffer {
  const update = integerOf(bytes, 0x1f);
  update[0] = 0x20 | (update[0] ?? 0);
  return update;
}

/** RFC 7541 §5.2, without Huffman. */
function stringOf(text: string): Buffer {
  const bytes = Buffer.from(text, 'latin1');
  return Buffer.concat([integerOf(bytes.length, 0x7f), bytes]);
}

/** RFC 7541 §5.1. */
function integerOf(value: number, mask: number): Buffer {
  if (value < mask) return Buffer.of(value);
  const bytes = [mask];
  let rest = value - mask;
  for (; rest >= 0x80; rest >>>= 7) bytes.push((rest & 0x7f) | 0x80);
  bytes.push(rest);
  return Buffer.from(bytes);
}
