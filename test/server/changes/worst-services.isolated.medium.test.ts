import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import { KNOWN_LEVEL } from '../../../src/base/levels.js';
import type { Command } from '../../../src/core/machine/commands/all.js';
import type { StateMachine } from '../../../src/core/machine/state-machine.js';
import { Permissions } from '../../../src/core/model/permissions.js';
import { worstServices } from '../../../src/server/changes/worst-services.js';
import { deregister, register, setStatus } from '../../core/machine/builders.js';
import { Driver, WALL } from '../../core/machine/driver.js';

let driver: Driver;
beforeEach(() => {
  driver = new Driver();
  driver.level = KNOWN_LEVEL;
  vi.setSystemTime(WALL + 600_000);
});
afterEach(() => vi.useRealTimers());

const at = (namespace: string, command: Command) => ({ ...command, namespace }) as Command;
const start = (namespace: string, id: string, ttlMs = 86_400_000) =>
  driver.ok(at(namespace, register(id, {}, '', ttlMs)), 'register').lease;

function preview(namespace: string, steps: 'drain' | 'deregister' | 'both'): void {
  driver.clock++;
  const lease = start(namespace, 'a');
  if (steps !== 'deregister') driver.run(at(namespace, setStatus('a', 'DRAINING', { lease })));
  if (steps !== 'drain') driver.run(at(namespace, deregister('a', lease)));
}

function expire(namespace: string, lost: number, kept: number): void {
  for (let n = 0; n < lost + kept; n++) start(namespace, `i${n}`, n < lost ? 5_000 : undefined);
  driver.advance(driver.clock + 6_000);
}

async function ranking(machine: StateMachine = driver.machine): Promise<string[]> {
  const worst = await worstServices(machine.changeLog, Permissions.all, { namespace: '', service: '' });
  return worst.map(({ namespace, removed }) => (removed ? `${namespace} removed` : namespace));
}

it.each([
  ['both', 'pr-24 removed', 'pr-24 removed'],
  ['deregister', 'pr-24 removed', 'pr-24'],
  ['drain', 'pr-24', 'pr-24'],
] as const)('ranks failures before previews that %s, also after a restart', async (steps, newest, afterRestart) => {
  expire('prod', 2, 2);
  for (let n = 0; n < 25; n++) preview(`pr-${n}`, steps);
  expect(await ranking()).toHaveLength(20);
  expect((await ranking()).slice(0, 2)).toEqual(['prod', newest]);
  expect((await ranking(driver.rebuilt())).slice(0, 2)).toEqual(['prod', afterRestart]);
});

it('never calls a service removed whose instances expired or failed', async () => {
  expire('expired', 1, 0);
  const lease = start('failed', 'a');
  driver.run(at('failed', setStatus('a', 'DOWN', { lease })));
  driver.run(at('failed', deregister('a', lease)));
  preview('pr', 'both');
  for (const machine of [driver.machine, driver.rebuilt()])
    expect(await ranking(machine)).toEqual(['failed', 'expired', 'pr removed']);
});

it('reads the points of only as many removed services as it lists', async () => {
  for (let n = 0; n < 200; n++) preview(`pr-${n}`, 'both');
  const pointsOf = vi.spyOn(driver.machine.changeLog, 'pointsOf');
  await ranking();
  expect(pointsOf).toHaveBeenCalledTimes(20);
});

it('reads the points of all removed services only once after a restart', async () => {
  for (let n = 0; n < 200; n++) preview(`pr-${n}`, 'both');
  const machine = driver.rebuilt();
  const first = await ranking(machine);
  expect(first).toEqual(await ranking());
  const pointsOf = vi.spyOn(machine.changeLog, 'pointsOf');
  expect(await ranking(machine)).toEqual(first);
  expect(pointsOf).toHaveBeenCalledTimes(20);
});
