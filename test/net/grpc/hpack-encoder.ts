/** A minimal HPACK encoder (RFC 7541) for tests, without Huffman coding. */

/** RFC 7541 §5.1. */
export function integer(value: number, first: number, mask: number): Buffer {
  if (value < mask) return Buffer.of(first | value);
  const bytes = [first | mask];
  let rest = value - mask;
  for (; rest >= 128; rest = Math.floor(rest / 128)) bytes.push((rest % 128) + 128);
  return Buffer.from([...bytes, rest]);
}

export function text(value: string): Buffer {
  const bytes = Buffer.from(value, 'latin1');
  return Buffer.concat([integer(bytes.length, 0, 0x7f), bytes]);
}

/** Encodes a literal field without indexing. */
export function plain(name: string, value: string): Buffer {
  return Buffer.concat([Buffer.of(0), text(name), text(value)]);
}

/** Encodes a literal field with incremental indexing. */
export function incremental(name: string, value: string): Buffer {
  return Buffer.concat([Buffer.of(0x40), text(name), text(value)]);
}

/** Encodes an indexed field. */
export function indexed(index: number): Buffer {
  return integer(index, 0x80, 0x7f);
}

export function tableSize(bytes: number): Buffer {
  return integer(bytes, 0x20, 0x1f);
}

export function block(fields: Readonly<Record<string, string>>): Buffer {
  return Buffer.concat(Object.entries(fields).map(([name, value]) => plain(name, value)));
}
