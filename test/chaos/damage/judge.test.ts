import { describe, expect, it } from 'vitest';
import { gapIn, lossIn } from './judge.js';

const acknowledged = [
  { key: 'a', revision: 2 },
  { key: 'b', revision: 3 },
  { key: 'c', revision: 4 },
];

describe('acknowledged writes', () => {
  it.each([
    ['pass if all are present, even with unacknowledged extras', { a: 2, b: 3, c: 4, d: 5 }, undefined],
    ['fail if one is missing', { a: 2, b: 3 }, '1 of 3 acknowledged writes are lost: c of revision 4 is gone'],
    ['fail if one is at another revision', { a: 2, b: 3, c: 5 }, 'c of revision 4 is at revision 5'],
  ])('%s', (_, contents, loss) => {
    const found = lossIn(acknowledged, new Map(Object.entries(contents)));
    if (loss === undefined) expect(found).toBeUndefined();
    else expect(found).toContain(loss);
  });

  it('may lose only a suffix after an accepted loss', () => {
    expect(gapIn(acknowledged, new Map([['a', 2]]))).toBeUndefined();
    expect(gapIn(acknowledged, new Map())).toBeUndefined();
    expect(gapIn(acknowledged, new Map([['c', 4]]))).toContain('a of revision 2 is gone');
  });
});
