/** A member that loads a suspended release from its disk or from a Raft snapshot must stay equal to the others. */
import { expect, it, onTestFinished } from 'vitest';
import { z } from 'zod';
import { connect } from '../../src/client/index.js';
import { TestCluster } from '../support/cluster.js';
import { expectEqualStates } from '../support/equal-states.js';
import { until, untilSucceeds } from '../support/until.js';

it('a user ends suspended releases after a restart and a Raft snapshot, and no member diverges', async () => {
  const cluster = await TestCluster.start({
    settings: 'retention: { log: 1MiB }',
    limits: { analysisIntervalMs: 1_000, leaderWarmupMs: 0 },
  });
  onTestFinished(() => cluster.stop());
  const leader = await cluster.leader();
  const [restarted = '', lagging = ''] = cluster.others(leader);
  await cluster.client().auth.enable('root', 'a password');
  const login = (name: string, member = leader) => {
    const endpoints = [cluster.member(member).client];
    const client = connect({ endpoints, user: 'root', password: 'a password', timeoutMs: 60_000, consumer: { name } });
    onTestFinished(() => client.close());
    return client;
  };
  const { config, auth } = login('operator');

  /** The only consumer fails with both values, so the analysis cannot blame the release. */
  async function suspendedRelease(key: string) {
    await config.put(`prod/${key}`, '1');
    const bound = login(key).config.bind('prod', { key }, z.coerce.number());
    await bound.ready();
    bound.count({ calls: 1_000, errors: 2 });
    const release = await config.release(`prod/${key}`, '2', { steps: [{ count: 1, forMs: 600_000 }] });
    await until('the canary has the release', () => bound.current === 2, 60_000);
    const failing = setInterval(() => bound.count({ calls: 100, errors: 50 }), 200);
    onTestFinished(() => clearInterval(failing));
    await until('the release is suspended', async () => (await config.releases.get(release)).suspended, 120_000);
    return release;
  }
  const releases = await Promise.all(['replaced', 'undone'].map(suspendedRelease));

  await cluster.signal(restarted, 'SIGTERM');
  cluster.boot(restarted);
  // `cluster.leader()` has no credentials.
  const probe = login('probe', restarted);
  const status = () => probe.cluster.status({ endpoint: cluster.member(restarted).client });
  await untilSucceeds('it follows the leader again', async () => (await status()).leaderName === leader, 60_000);
  await cluster.signal(lagging, 'SIGTERM');
  // The leader trims the entries that the stopped member needs.
  for (let at = 0; at < 40; at++) await config.put('filler/large', `${at}`.padEnd(500_000));
  cluster.boot(lagging);
  await until('it has a Raft snapshot', () => cluster.output(lagging).includes('installed a Raft snapshot'), 60_000);

  await config.put('prod/replaced', '3', { replace: true });
  await config.undo({ namespace: 'prod', key: 'undone' });
  for (const release of releases) expect(await config.releases.get(release)).toMatchObject({ state: 'TAKEN_BACK' });
  await auth.disable();
  // Each member rejects anonymous requests until it has applied that.
  await cluster.leader();
  await expectEqualStates(cluster, 60_000);
  expect(cluster.output(restarted)).not.toContain('installed a Raft snapshot');
}, 300_000);
