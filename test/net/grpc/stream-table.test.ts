import { expect, test } from 'vitest';
import { seededRandom } from '../../../src/base/random.js';
import { StreamTable } from '../../../src/net/grpc/stream-table.js';

/** Compares the table with a Map that receives the same operations. */
test('finds exactly the open streams for any order of opening and closing', () => {
  const random = seededRandom(1);
  const below = (bound: number) => Math.floor(random() * bound);
  for (const max of [1, 5, 300]) {
    const table = new StreamTable<{ readonly id: number }>();
    const known = new Map<number, { readonly id: number }>();
    const ids: number[] = [];
    for (let id = 1; id < 3_000; id += 2) {
      // The first stream stays open throughout, like a watch.
      while (known.size > max) {
        const [ended = 0] = ids.splice(1 + below(ids.length - 1), 1);
        expect(table.delete(ended)).toBe(known.get(ended));
        known.delete(ended);
        expect(table.delete(ended)).toBeUndefined();
      }
      const stream = { id };
      table.add(stream);
      known.set(id, stream);
      ids.push(id);
      const asked = 1 + 2 * below(id);
      expect(table.get(asked)).toBe(known.get(asked));
      expect(table.size).toBe(known.size);
    }
    expect(new Set(table.all())).toEqual(new Set(known.values()));
    expect(table.all()).toHaveLength(known.size);
  }
});
