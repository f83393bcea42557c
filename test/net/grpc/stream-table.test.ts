import { expect, test } from 'vitest';
import { seededRandom } from '../../../src/base/random.js';
import { StreamTable } from '../../../src/net/grpc/stream-table.js';

/** Does the same to a Map: whoever is asked gives the same answers. */
test('finds each stream that is open and no other, whatever opens and ends in which order', () => {
  const random = seededRandom(1);
  const below = (bound: number) => Math.floor(random() * bound);
  for (const most of [1, 5, 300]) {
    const table = new StreamTable<{ readonly id: number }>();
    const known = new Map<number, { readonly id: number }>();
    const ids: number[] = [];
    for (let id = 1; id < 3_000; id += 2) {
      // The first one lasts as a watch does.
      while (known.size > most) {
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
