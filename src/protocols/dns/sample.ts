import type { Random } from '../../base/random.js';

/**
 * Returns up to `count` items in random order, so that clients that always use the first record are spread across
 * instances.
 */
export function sample<T>(items: readonly T[], count: number, random: Random): T[] {
  const left = [...items];
  const sampled: T[] = [];
  while (sampled.length < count) {
    const last = left.length - 1;
    const at = Math.floor(random() * left.length);
    const item = left[at];
    const other = left.pop();
    if (item === undefined || other === undefined) break;
    if (at < last) left[at] = other;
    sampled.push(item);
  }
  return sampled;
}
