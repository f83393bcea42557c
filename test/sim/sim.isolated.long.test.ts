import { expect, test } from 'vitest';
import { memoized } from '../../src/base/async/concurrently.js';
import { drawCanaryReleases } from './canary-releases.js';
import { drawConsulHosts } from './consul-hosts.js';
import { drawProposers } from './proposers.js';
import { Simulation } from './simulation.js';
import { drawTenants } from './tenants.js';
import { drawWebhooks } from './webhooks.js';
import { World } from './world.js';

/** Most tests search for a seed, and often find one that another has played. A run takes seconds, so they share it. */
const played = memoized(async (seed: number) => {
  const simulation = new Simulation(seed);
  const report = await simulation.run();
  expect(report.violation, `replay: npm run sim -- --seed ${seed}`).toBeUndefined();
  return {
    report,
    acrossElections: simulation.judgements.acrossElections,
    undoneAfterEdits: simulation.proposals.undoneAfterEdits,
    instanceWrites: simulation.consulRegistry.instanceWrites,
    rejections: simulation.usage.rejections,
    accepted: simulation.webhooks?.accepted.length ?? 0,
  };
});

// The pipeline plays seed 4 through `npm run sim`, which also runs more seeds.
test.each([1, 2, 3, 5, 6, 7, 8])('seed %i has no violation', async (seed) => {
  await played(seed);
});

test('seed 8 has no violation with authentication', async () => {
  const { violation } = await new Simulation(8, { users: true }).run();
  expect(violation, 'replay: npm run sim -- --seed 8 --users').toBeUndefined();
});

test('a release is rolled back once when the leader dies between its two bad analysis results', async () => {
  let acrossElections = 0;
  // Search for a seed, because any product change may alter which one produces this scenario.
  for (let seed = 114; seed < 600 && acrossElections === 0; seed++) {
    if (!drawCanaryReleases(new World(seed).random('guarded'))) continue;
    acrossElections = (await played(seed)).acrossElections;
  }
  expect(acrossElections).toBeGreaterThan(0);
});

test('a temporary change of a layer is undone after a dependent was edited', async () => {
  let undoneAfterEdits = 0;
  for (let seed = 8; seed < 500 && undoneAfterEdits === 0; seed++) {
    if (!drawProposers(new World(seed).random('proposers'))) continue;
    undoneAfterEdits = (await played(seed)).undoneAfterEdits;
  }
  expect(undoneAfterEdits).toBeGreaterThan(0);
});

test("Consul instances keep the registry's invariants, deterministically", async () => {
  let seed = 1;
  const hasHosts = () => drawConsulHosts(new World(seed).random('consul hosts')) > 0;
  while (!hasHosts()) seed++;
  const { report, instanceWrites } = await played(seed);
  expect(instanceWrites).toBeGreaterThan(0);
  expect((await new Simulation(seed, { users: false }).run()).stateHash).toBe(report.stateHash);
});

test('a tenant runs into its quotas, and its usage matches a recount', async () => {
  let rejections = 0;
  for (let seed = 1; seed < 500 && rejections === 0; seed++) {
    if (!drawTenants(new World(seed).random('tenants'))) continue;
    rejections = (await played(seed)).rejections;
  }
  expect(rejections).toBeGreaterThan(0);
});

test('a webhook gets its events in order, and the same from every leader', async () => {
  let accepted = 0;
  for (let seed = 1; seed < 500 && accepted === 0; seed++) {
    if (!drawWebhooks(new World(seed).random('webhooks'))) continue;
    accepted = (await played(seed)).accepted;
  }
  expect(accepted).toBeGreaterThan(0);
});

test('the same seed gives the same run', async () => {
  const { report } = await played(6);
  const again = await new Simulation(6).run();
  expect(again.traceHash).toBe(report.traceHash);
  expect(again.stateHash).toBe(report.stateHash);
  expect(again.events).toBe(report.events);
  expect((await played(11)).report.traceHash).not.toBe(report.traceHash);
});

test('a run with authentication denies writes and ends streams, deterministically', async () => {
  const report = await new Simulation(9, { users: true }).run();
  expect(report.violation).toBeUndefined();
  for (const what of ['allowed', 'refused', 'repeats', 'shown', 'denied', 'endedStreams'] as const)
    expect(report.judged?.[what], what).toBeGreaterThan(0);
  expect(await new Simulation(9, { users: true }).run()).toEqual(report);
});
