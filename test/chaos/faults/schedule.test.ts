import { expect, it } from 'vitest';
import type { Recorder } from '../history.js';
import type { World } from '../world.js';
import type { Fault } from './fault.js';
import { kill } from './processes.js';
import { injectUntil, type Planned } from './schedule.js';

/** With this seed, a killed member is down for only a few milliseconds. */
const seed = 781;

/** Runs one planned fault on a fake cluster that n3 leads, and lets the time run out during it. */
async function runOne(fault: Fault, victim: Planned['victim']) {
  const [lines, killed]: [string[], string[]] = [[], []];
  let statusRequests = 0;
  const world: Partial<World> = {
    problems: [],
    names: ['n1', 'n2', 'n3'],
    // The leader misses every other status request.
    leader: async () => (statusRequests++ % 2 === 0 ? undefined : 'n3'),
    kill: async (name) => void killed.push(name),
    boot: async () => {},
    awaitRecovery: async () => {},
  };
  const recorder: Partial<Recorder> = { add() {} };
  const faults = { next: () => ({ value: { fault, victim, seed, pauseMs: 0 } }) };
  const isOver = () => lines.length > 0;
  await injectUntil(isOver, world as World, faults, recorder as Recorder, (line) => lines.push(line));
  return { killed, lines: lines.map((line) => line.replace(/ for \d+ ms.*/, '')) };
}

it('a run that has not killed the leader does so last', async () => {
  expect(await runOne(kill, 0)).toEqual({ killed: ['n1', 'n3'], lines: ['kill of n1', 'kill of n3 (leader)'] });
  expect((await runOne(kill, 'leader')).killed).toEqual(['n3']);
});

it('a fault is reported as what it did, not as what was planned', async () => {
  const outcome = { kind: 'add', victim: 'n4', companion: { kind: 'pause', victim: 'n3' } };
  const { lines } = await runOne({ kind: 'remove', weight: 1, inject: async () => outcome }, 'leader');
  expect(lines[0]).toBe('add of n4 with pause of n3 (leader)');
});
