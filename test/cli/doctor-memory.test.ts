import { expect, test } from 'vitest';
import { checkMemberMemory } from '../../src/cli/doctor/memory.js';

const MiB = 1024 ** 2;

function check(unreclaimableMiB: number | undefined, residentMiB: number, recentRejections = 0): string[] {
  const limitBytes = 512 * MiB;
  const memory =
    unreclaimableMiB === undefined
      ? null
      : { unreclaimableBytes: unreclaimableMiB * MiB, limitBytes, startupLimitBytes: limitBytes, recentRejections };
  const status = { name: 'n1', memoryBytes: residentMiB * MiB, memoryLimitBytes: limitBytes, memory };
  return checkMemberMemory(status).map(({ state, found }) => `${state}: ${found}`);
}

test('mapped files do not count against the limit', () => {
  expect(check(172, 531)).toEqual(['ok: the process uses 172 MiB of 512 MiB']);
  expect(check(450, 531)).toEqual(['warning: the process uses 450 MiB of 512 MiB']);
});

test.each([undefined, 0])('a member that reports only its resident size gets no failure (%s)', (unreclaimable) => {
  expect(check(unreclaimable, 200)).toEqual(['ok: the process and its mapped files use 200 MiB of 512 MiB']);
  expect(check(unreclaimable, 531)).toEqual(['warning: the process and its mapped files use 531 MiB of 512 MiB']);
});

test('rejections are named although the member stayed well below its limit', () => {
  expect(check(172, 200, 31)[1]).toMatch(/^warning: rejected 31 requests in the last minute, because 512 MiB/);
});

function afterChange(startupMiB: number, shareMiB: number, nowMiB: number) {
  const memory = {
    unreclaimableBytes: 220 * MiB,
    limitBytes: shareMiB * MiB,
    startupLimitBytes: startupMiB * MiB,
    recentRejections: 0,
  };
  return checkMemberMemory({ name: 'n1', memoryBytes: 0, memoryLimitBytes: nowMiB * MiB, memory });
}

test.each([
  [256, 512],
  [512, 256],
])('a limit that has changed from %i to %i MiB is shown with the old one', (before, now) => {
  const [use, change] = afterChange(before, before, now);
  expect(use?.found).toBe('the process uses 220 MiB of 256 MiB');
  expect(change).toMatchObject({ state: 'warning', advice: expect.stringContaining('restart') });
  expect(change?.found).toMatch(new RegExp(`now ${now} MiB, .* ${before} MiB`));
});

test.each([
  ["a member's share under quorate up", 900, 300, 900],
  ['a small drift', 900, 900, 890],
])('%s is no change of the limit', (_what, startup, share, now) => {
  expect(afterChange(startup, share, now)).toHaveLength(1);
});
