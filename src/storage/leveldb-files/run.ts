/** Records of the database in the order of their keys, as one of its files has them. */
export interface Run {
  /** Of the record that it stands at. */
  readonly key: Buffer;
  readonly value: Buffer;
  /** Of two records with one key the one with the higher number counts. */
  readonly sequence: number;
  /** The record says that there is none with this key. */
  readonly deleted: boolean;
  /** Goes to the next record, at first to the first one; false at the end. */
  next(): boolean;
}

export function compareKeys(a: Uint8Array, b: Uint8Array): number {
  const length = Math.min(a.length, b.length);
  for (let i = 0; i < length; i++) {
    const difference = (a[i] as number) - (b[i] as number);
    if (difference !== 0) return difference;
  }
  return a.length - b.length;
}

/** Neighbours differ in their last bytes. */
export function isSameKey(a: Uint8Array, b: Uint8Array): boolean {
  if (a.length !== b.length) return false;
  for (let i = a.length - 1; i >= 0; i--) if (a[i] !== b[i]) return false;
  return true;
}
