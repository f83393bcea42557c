/** An iterator over a sorted run of records from one table or from the write-ahead logs. */
export interface SortedRun {
  /** The key and value of the current record. */
  readonly key: Buffer;
  readonly value: Buffer;
  /** LevelDB's sequence number. Of two records with the same key, the one with the higher number wins. */
  readonly sequence: number;
  /** True if the record is a tombstone. */
  readonly deleted: boolean;
  /** Advances to the next record, or to the first one on the first call. Returns false at the end. */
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

/** Compares from the end, because adjacent keys usually differ in their last bytes. */
export function isSameKey(a: Uint8Array, b: Uint8Array): boolean {
  if (a.length !== b.length) return false;
  for (let i = a.length - 1; i >= 0; i--) if (a[i] !== b[i]) return false;
  return true;
}
