import { expect, test } from 'vitest';
import { drawCanaryReleases } from './canary-releases.js';
import { drawConsulHosts } from './consul-hosts.js';
import { drawProposers } from './proposers.js';
import { Simulation } from './simulation.js';
import { drawTenants } from './tenants.js';
import { drawWebhooks } from './webhooks.js';
import { World } from './world.js';

/** Use `npm run sim` to run more seeds. */
test.each([5, 7])('seed %i has no violation', async (seed) => {
  const { violation } = await new Simulation(seed).run();
  expect(violation).toBeUndefined();
});

test('a release is rolled back once when the leader dies between its two bad analysis results', async () => {
  let acrossElections = 0;
  // Search for a seed, because any product change may alter which one produces this scenario.
  for (let seed = 114; seed < 600 && acrossElections === 0; seed++) {
    if (!drawCanaryReleases(new World(seed).random('guarded'))) continue;
    const simulation = new Simulation(seed);
    expect((await simulation.run()).violation, `seed ${seed}`).toBeUndefined();
    acrossElections = simulation.judgements.acrossElections;
  }
  expect(acrossElections).toBeGreaterThan(0);
});

test('a temporary change of a layer is undone after a dependent was edited', async () => {
  let undoneAfterEdits = 0;
  for (let seed = 8; seed < 500 && undoneAfterEdits === 0; seed++) {
    if (!drawProposers(new World(seed).random('proposers'))) continue;
    const simulation = new Simulation(seed);
    expect((await simulation.run()).violation, `seed ${seed}`).toBeUndefined();
    undoneAfterEdits = simulation.proposals.undoneAfterEdits;
  }
  expect(undoneAfterEdits).toBeGreaterThan(0);
});

test("Consul instances keep the registry's invariants, deterministically", async () => {
  let seed = 1;
  const hasHosts = () => drawConsulHosts(new World(seed).random('consul hosts')) > 0;
  while (!hasHosts()) seed++;
  const simulation = new Simulation(seed, { users: false });
  const report = await simulation.run();
  expect(report.violation).toBeUndefined();
  expect(simulation.consulRegistry.instanceWrites).toBeGreaterThan(0);
  expect((await new Simulation(seed, { users: false }).run()).stateHash).toBe(report.stateHash);
});

test('a tenant runs into its quotas, and its usage matches a recount', async () => {
  let rejections = 0;
  for (let seed = 1; seed < 500 && rejections === 0; seed++) {
    if (!drawTenants(new World(seed).random('tenants'))) continue;
    const simulation = new Simulation(seed);
    expect((await simulation.run()).violation, `seed ${seed}`).toBeUndefined();
    rejections = simulation.usage.rejections;
  }
  expect(rejections).toBeGreaterThan(0);
});

test('a webhook gets its events in order, and the same from every leader', async () => {
  let accepted = 0;
  for (let seed = 1; seed < 500 && accepted === 0; seed++) {
    if (!drawWebhooks(new World(seed).random('webhooks'))) continue;
    const simulation = new Simulation(seed, { users: false });
    expect((await simulation.run()).violation, `seed ${seed}`).toBeUndefined();
    accepted = simulation.webhooks?.accepted.length ?? 0;
  }
  expect(accepted).toBeGreaterThan(0);
});

test('the same seed gives the same run', async () => {
  const [first, second, other] = [new Simulation(6), new Simulation(6), new Simulation(11)];
  const report = await first.run();
  const again = await second.run();
  expect(report.violation).toBeUndefined();
  expect(again.traceHash).toBe(report.traceHash);
  expect(again.stateHash).toBe(report.stateHash);
  expect(again.events).toBe(report.events);
  expect((await other.run()).traceHash).not.toBe(report.traceHash);
});

test('a run with authentication denies writes and ends streams, deterministically', async () => {
  const report = await new Simulation(9, { users: true }).run();
  expect(report.violation).toBeUndefined();
  for (const what of ['allowed', 'refused', 'repeats', 'shown', 'denied', 'endedStreams'] as const)
    expect(report.judged?.[what], what).toBeGreaterThan(0);
  expect(await new Simulation(9, { users: true }).run()).toEqual(report);
});
