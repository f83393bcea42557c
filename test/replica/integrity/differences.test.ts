import { describe, expect, test } from 'vitest';
import type { Index, MemberId } from '../../../src/base/ids.js';
import { type Difference, findDifferences } from '../../../src/replica/integrity/differences.js';

const ids = (...members: number[]): MemberId[] => members as MemberId[];

/** Evaluates reported hashes written as `1a 2a 3b`, where each word is a member ID followed by its hash. */
function found(index: number, reported: string, known: readonly Difference[] = [], voters = 3): readonly Difference[] {
  const hashes = new Map(
    reported.split(' ').map((one) => [Number(one[0]) as MemberId, { hash: one.slice(1), agreedIndex: 7 as Index }]),
  );
  const membership = { voters: ids(1, 2, 3, 4, 5, 6, 7).slice(0, voters), outgoing: [] };
  return findDifferences({ index: index as Index, hashes, membership, wall: index * 100 }, known).differences;
}
/** Formats the differences as `member:side`. */
const sides = (differences: readonly Difference[]): string =>
  differences
    .map(({ member, side }) => `${member}:${side}`)
    .sort()
    .join(' ');

describe('findDifferences', () => {
  test('finds nothing if all responding members agree, however few they are', () => {
    for (const reported of ['1a 2a 3a', '1a 2a', '2a']) expect(found(9, reported)).toEqual([]);
  });

  test('reports the members that disagree with a majority of voters, with the log index', () => {
    expect(found(9, '1a 2a 3b')).toEqual([{ member: 3, side: 0, agreedIndex: 7, index: 9, foundAt: 900 }]);
    expect(sides(found(9, '1b 2a 3a'))).toBe('1:0');
    expect(sides(found(9, '1a 2b 3a 4c 5a', [], 5))).toBe('2:0 4:0');
    expect(sides(found(9, '1a 2a 3b', [], 2))).toBe('3:0');
  });

  test('reports all members if no group has a majority of all voters', () => {
    expect(sides(found(9, '1a 2b'))).toBe('1:1 2:2');
    expect(sides(found(9, '1a 2b 3c'))).toBe('1:1 2:2 3:3');
    expect(sides(found(9, '1a 2b 3a 4b', [], 4))).toBe('1:1 2:2 3:1 4:2');
    expect(sides(found(9, '1a 2a 3b', [], 5))).toBe('1:1 2:1 3:2');
  });

  test('requires both majorities in a joint configuration', () => {
    const hashes = new Map(ids(1, 2, 3).map((id) => [id, { hash: id === 3 ? 'b' : 'a', agreedIndex: 0 as Index }]));
    const membership = { voters: ids(1, 2, 3), outgoing: ids(3, 4, 5) };
    const { differences } = findDifferences({ index: 9 as Index, hashes, membership, wall: 0 }, []);
    expect(sides(differences)).toBe('1:1 2:1 3:2');
  });
});

describe('a known difference', () => {
  const odd = found(9, '1a 2a 3b');
  const split = found(9, '1a 2b');

  test('is kept unchanged, including for members that do not respond', () => {
    expect(found(12, '1c 2c 3d', odd)).toBe(odd);
    expect(found(12, '1c 2c', odd)).toBe(odd);
    expect(found(12, '1c', split)).toBe(split);
  });

  test('is cleared when the member agrees again, even if other members are unreachable', () => {
    expect(found(12, '1c 2c 3c', odd)).toEqual([]);
    expect(found(12, '1c 3c', odd)).toEqual([]);
  });

  test('is confirmed by any member that previously agreed with the majority', () => {
    expect(found(12, '1c 3d', odd)).toBe(odd);
  });

  test('is resolved once a majority forms', () => {
    expect(sides(found(12, '1c 2d 3c', split))).toBe('2:0');
    expect(sides(found(12, '2d 3d', split))).toBe('1:0');
    expect(found(12, '1c 2c 3c', split)).toEqual([]);
    expect(found(12, '1c 2c', split)).toEqual([]);
  });

  test('stays unresolved if the majority excludes both members', () => {
    const open = found(9, '1a 2b', [], 5);
    expect(sides(found(12, '3c 4c 5c', open, 5))).toBe('1:1 2:2');
    expect(sides(found(12, '1d 3c 4c 5c', open, 5))).toBe('1:0 2:2');
  });
});
