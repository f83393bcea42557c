import { describe, expect, it } from 'vitest';
import { accountOf, verdictOf } from '../../../bench/pages/account.js';
import type { CpuProfile } from '../../../bench/profile/cpu-profile.js';

const node = (id: number, functionName: string, url: string, ...children: number[]) => ({
  ...{ id, children },
  callFrame: { functionName, url, lineNumber: 0 },
});
const [idle, garbage, put, perChange, write] = [2, 3, 4, 5, 8];
const always = [node(idle, '(idle)', ''), node(garbage, '(garbage collector)', '')];

function profileOf(nodes: CpuProfile['nodes'], samples: readonly number[]): CpuProfile {
  return { nodes, samples, timeDeltas: samples.map(() => 1_000) };
}

const without = profileOf([node(1, '(root)', '', 2, 3, 4), ...always, node(put, 'apply', 'load')], [put]);

/** The load calls the catalog; the feed calls a file of its own, which calls what the load does, too. */
const withPages = (...parts: (readonly number[])[]) =>
  profileOf(
    [
      ...[
        node(1, '(root)', '', 2, 3, 4, 6),
        ...always,
        node(put, 'apply', 'load', 5),
        node(perChange, 'on', 'catalog'),
      ],
      ...[node(6, 'tell', 'feed', 7), node(7, 'tell', 'reader', 8), node(write, 'write', 'load')],
    ],
    parts.flat(),
  );
const sixTimes = (part: readonly number[]) => Array.from({ length: 6 }, () => part);

describe('the account of pages', () => {
  it('has all that runs below code of theirs, as a share of the samples with a stack', () => {
    const part = [idle, idle, garbage, put, put, put, put, put, perChange, write, write];
    expect(accountOf([without], [withPages(...sixTimes(part))])).toEqual({
      share: { middle: 3 / 8, low: 3 / 8, high: 3 / 8 },
      files: [
        ['feed', 2 / 8],
        ['catalog', 1 / 8],
      ],
    });
  });

  it('is of all members together', () => {
    const members = [withPages(...sixTimes([put, put, put])), withPages(...sixTimes([idle, idle, write]))];
    expect(accountOf([without], members).share.middle).toBe(1 / 4);
  });

  it('counts a single burst in full, and is unsure then', () => {
    const { share } = accountOf([without], [withPages([write, write], ...sixTimes([put, put]).slice(1))]);
    expect(share).toEqual({ middle: 1 / 6, low: 0, high: expect.closeTo((1 + 2.571) / 6, 6) });
  });

  it('decides only when its whole interval is on one side', () => {
    const verdict = (low: number, high: number) => verdictOf({ low, middle: (low + high) / 2, high }, 3);
    expect([verdict(0.01, 0.029), verdict(0.01, 0.031), verdict(0.031, 0.05)]).toEqual([
      ...['within', 'undecided', 'beyond'],
    ]);
    expect(verdictOf(accountOf([without], [withPages([idle])]).share, 3)).toBe('undecided');
  });
});
