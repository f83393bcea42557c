import { setImmediate as nextTurn } from 'node:timers/promises';

/**
 * Visits records in memory until `visit` returns false, and yields to the event loop periodically.
 * @param itemsPerTurn a few milliseconds of work
 */
export async function scan<Item>(
  items: Iterable<Item>,
  visit: (item: Item) => unknown,
  itemsPerTurn = 4_096,
): Promise<void> {
  let count = 0;
  for (const item of items) {
    if (visit(item) === false) return;
    if (++count % itemsPerTurn === 0) await nextTurn();
  }
}
