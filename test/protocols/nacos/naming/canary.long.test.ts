/** Canary analysis sees a configuration consumer through the instances that the same program has registered. */
import { expect, it } from 'vitest';
import { NO_LEASE } from '../../../../src/base/ids.js';
import { warningsOf } from '../../../../src/cli/commands/config/releases/preview.js';
import { instanceKey } from '../../../../src/core/model/registry-keys.js';
import { clusterConsumers } from '../../../../src/server/peer-query/cluster-consumers.js';
import { CanaryAnalyzer } from '../../../../src/server/releases/analyzer.js';
import { overrideLimit } from '../../../support/override-limit.js';
import { until } from '../../../support/until.js';
import { Follower, named, pollOf, query } from '../listening.js';
import { ref, startNaming } from './fixture.js';

const app = named('app');
const document = 'default/app';
const plan = { steps: [{ count: 1, forMs: 600_000 }] };

/** Four programs, whose configuration and naming connections go to different members. */
async function fleet() {
  const other = await startNaming();
  const member = await startNaming({}, other.replica);
  const { replica, registry } = member;
  const { config } = member.native;
  Object.assign(replica, { leadsSinceMs: 0 });
  const consumers = clusterConsumers(replica);
  const analyzer = new CanaryAnalyzer({ replica, consumers, clock: { now: () => performance.now(), wall: Date.now } });
  const setHealth = (port: number, health: 'PASSING' | 'FAILING') => {
    const { namespace, service, id } = ref(port);
    const lease = replica.machine.leaseOf(instanceKey(namespace, service, id)) ?? NO_LEASE;
    replica.apply({ kind: 'setHealth', namespace, service, instance: id, health, reason: 'HTTP 503', atMs: 1, lease });
  };
  const start = async (port: number) => {
    // Two programs share each host.
    const identity = { clientIp: `10.0.0.${port % 2}`, labels: { AppName: `shop-${port >> 1}` } };
    const follower = await Follower.start(await member.connect(identity), app);
    const naming = await other.connect(identity);
    await naming.register(port);
    return { port, identity, follower, naming };
  };
  await config.put(document, 'stable');
  const programs = await Promise.all([80, 81, 82, 83].map(start));
  const addCheck = async () => {
    await registry.putService('default', 'web', { checks: [{ kind: 'http', path: '/health' }] });
    for (const { port } of programs) setHealth(port, 'PASSING');
  };
  const release = async () => {
    const begun = await config.release(document, 'canary', plan);
    const canary = await until('a canary has it', () => programs.find(({ follower }) => follower.content === 'canary'));
    const rows = async () => (await consumers.followers('default', begun.id, 0)).followers;
    const analyze = async () => {
      for (let round = 0; round < 3; round++) {
        replica.advance(5_000);
        await analyzer.round();
      }
      return config.releases.get(begun);
    };
    const disconnected = () =>
      until('the canary is gone', async () => !(await rows()).some((each) => each.has && each.live));
    return { canary, analyze, disconnected };
  };
  return { ...member, config, setHealth, addCheck, release, start, consumers };
}

it("rolls a release back when the canary's health check fails, and warns if there is none", async () => {
  const { config, addCheck, release, setHealth } = await fleet();
  const preview = () => config.releases.preview([{ name: document, put: 'canary' }], plan);
  expect(warningsOf(await preview(), { dryRun: true })).toEqual([
    expect.stringContaining('unverified for 4 consumers'),
    expect.stringContaining('quorate service set default/web --check'),
  ]);
  await addCheck();
  expect(warningsOf(await preview(), { dryRun: true })).toEqual([]);
  const { canary, analyze } = await release();
  expect(await analyze()).toMatchObject({ state: 'RUNNING' });
  setHealth(canary.port, 'FAILING');
  expect(await analyze()).toMatchObject({
    state: 'TAKEN_BACK',
    why: expect.stringContaining(`default/web/${ref(canary.port).id}: HTTP 503`),
  });
  await until('the canary has the stable version again', () => canary.follower.content === 'stable');
});

it.each([false, true])('rolls a release back when the canary crashes (and restarts: %s)', async (restarts) => {
  const { release, start, ports } = await fleet();
  const { canary, analyze, disconnected } = await release();
  canary.naming.cut();
  canary.follower.client.cut();
  await disconnected();
  await until('its instance is gone', async () => !(await ports()).includes(canary.port));
  if (restarts) await start(canary.port);
  expect(await analyze()).toMatchObject({ state: 'TAKEN_BACK', why: expect.stringContaining('exited unexpectedly') });
});

it.each(['deregisters', 'is drained', 'ends its naming stream'])(
  'does not count a canary that %s and exits',
  async (how) => {
    const { release, registry, ports } = await fleet();
    const { canary, analyze, disconnected } = await release();
    if (how === 'deregisters') await canary.naming.deregister(canary.port);
    if (how === 'is drained') await registry.setStatus(ref(canary.port), 'DRAINING', { operator: 'ann' });
    canary.follower.client.cut();
    await disconnected();
    if (how === 'ends its naming stream') await canary.naming.end();
    else canary.naming.cut();
    await until('its instance is gone', async () => !(await ports()).includes(canary.port));
    expect(await analyze()).toMatchObject({ state: 'RUNNING', judgement: { chosen: { failing: 0 } } });
  },
);

it('does not excuse a process that cannot start with the orderly exit of the one before', async () => {
  const { release, connect } = await fleet();
  const { canary, analyze, disconnected } = await release();
  await canary.naming.deregister(canary.port);
  canary.follower.client.cut();
  await disconnected();
  const next = await connect(canary.identity);
  expect(await query(next, app)).toMatchObject({ content: 'canary' });
  next.cut();
  await disconnected();
  overrideLimit('consumerGoneMs', 0);
  expect(await analyze()).toMatchObject({ state: 'TAKEN_BACK' });
});

it('links a long poll to the instances that its address and application registered over HTTP', async () => {
  const { http, instance, consumers } = await fleet();
  await instance('POST', 90, { app: 'old' });
  await instance('POST', 91);
  await http('POST', 'v1/cs/configs/listener', pollOf([app, 'stable']), { 'Client-AppName': 'old' });
  const step = { who: { zones: [], versions: [], services: [], expressions: [] }, by: '' };
  const { followers } = await consumers.candidates({ namespace: 'default', keys: ['app'], salt: 's', step });
  expect(followers.find(({ name }) => name === 'old@127.0.0.1')?.instances).toEqual([
    { service: 'default/web', instance: ref(90).id },
  ]);
});
