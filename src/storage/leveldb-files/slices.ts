/**
 * Splits a key range for manual compaction. In one step, LevelDB merges neighboring tables of a level with everything
 * between them in the next level. With changes at both ends of the range, it copies that whole level before it deletes
 * anything, which can fill the disk. A slice limits how far apart those tables can be.
 */
import type { TableEntry } from './manifest.js';

const SLICE_BYTES = 8 * 1024 * 1024;

/** Returns consecutive ranges that cover `from` to `to`, each with about SLICE_BYTES of tables. */
export function slicesOf(from: Buffer, to: Buffer, tables: Iterable<TableEntry>): [from: Buffer, to: Buffer][] {
  const inRange = [...tables].filter(({ largest }) => largest.compare(from) > 0 && largest.compare(to) < 0);
  const slices: [Buffer, Buffer][] = [];
  let start = from;
  let bytes = 0;
  for (const table of inRange.sort((a, b) => a.largest.compare(b.largest))) {
    bytes += table.bytes;
    if (bytes < SLICE_BYTES) continue;
    slices.push([start, table.largest]);
    start = table.largest;
    bytes = 0;
  }
  return [...slices, [start, to]];
}
