/**
 * A history is the log that descends from one bootstrap. Its ID is random, because a cluster's ID is only a hash of its
 * name. A leader writes it into the membership, where it stays.
 *
 * History IDs lie above all member IDs, which have 48 bits, because they are stored in the same list
 * (wire/proto/membership.ts).
 */
import type { Random } from './random.js';

const RANGE = 2 ** 48;
const FIRST_ADDED = RANGE;
const FIRST_ORIGINAL = 2 * RANGE;

/** @param origin `original` for the first entry of a log, and `added` for a history that began without an ID */
export function newHistoryId(origin: 'original' | 'added', random: Random): number {
  return (origin === 'original' ? FIRST_ORIGINAL : FIRST_ADDED) + Math.floor(random() * RANGE);
}

export function isHistoryId(id: number): boolean {
  return id >= FIRST_ADDED;
}

/** An original ID is in the first log entry, so every member of that history that has data knows it. */
export function isOriginal(historyId: number | undefined): boolean {
  return historyId !== undefined && historyId >= FIRST_ORIGINAL;
}
