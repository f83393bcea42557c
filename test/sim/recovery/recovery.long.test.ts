import { expect, it } from 'vitest';
import { replaySince } from '../../../src/core/machine/replay-levels.js';
import { type Control, play } from './model.js';
import { type Scenario, scenarioOf } from './scenario.js';

const alone = { instances: { home: 4, far: 0 }, hasChecks: false };
const paired = { instances: { home: 10, far: 4 }, hasChecks: true };
const olderLevel = { level: replaySince.resumption - 1 };

it.each<[string, Scenario, Control, RegExp]>([
  [
    'a restore after a deployment',
    { ...alone, events: [{ kind: 'deploy', n: 3, thenMs: 1_000 }, { kind: 'restore' }] },
    olderLevel,
    /known to be stopped/,
  ],
  [
    'a quorum that returns after a deployment',
    { ...alone, events: [{ kind: 'lose quorum', thenMs: 0 }, { kind: 'deploy', n: 3, thenMs: 0 }, { kind: 'repair' }] },
    olderLevel,
    /known to be stopped/,
  ],
  [
    'nine failing instances of ten',
    { ...paired, events: [{ kind: 'sicken', n: 9 }] },
    { failsOver: ({ healthy }) => healthy === 0 },
    /known to be sick/,
  ],
  [
    'a sync that dies during a failover',
    { ...paired, events: [{ kind: 'sicken', n: 10, thenMs: 3_000 }, { kind: 'stop sync' }] },
    olderLevel,
    /no live instance/,
  ],
])('callers get through %s, and the control does not', async (_title, scenario, control, violation) => {
  expect(await play(scenario)).toBeUndefined();
  expect(await play(scenario, control)).toMatch(violation);
});

it('a member that loses its disk in a cut zone claims nothing', async () => {
  const events = [{ kind: 'cut zone', thenMs: 0 }, { kind: 'lose disk', thenMs: 2_000 }, { kind: 'repair' }] as const;
  expect(await play({ ...alone, events })).toBeUndefined();
});

it.each([1, 2, 3, 4, 5, 6, 7, 8])('seed %i', async (seed) => {
  expect(await play(scenarioOf(seed))).toBeUndefined();
});
