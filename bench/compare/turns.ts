/**
 * Measures two sides that cannot run at once. The order alternates with each pair, so that host drift favors neither.
 */
import type { Sample, Side } from './comparison.js';

/** `isOver` is called before each pair. */
export async function* inTurns<T>(
  old: T,
  now: T,
  measure: (side: T) => Promise<Side>,
  isOver: () => boolean,
): AsyncGenerator<Sample> {
  for (let oldFirst = true; !isOver(); oldFirst = !oldFirst) {
    const first = await measure(oldFirst ? old : now);
    const second = await measure(oldFirst ? now : old);
    yield oldFirst ? { old: first, new: second } : { old: second, new: first };
  }
}
