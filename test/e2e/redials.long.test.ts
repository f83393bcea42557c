/** Clients that have failed over keep dialing the member that they left, and their connections carry no renewals. */
import { type ClientHttp2Session, connect } from 'node:http2';
import { expect, it, onTestFinished } from 'vitest';
import { TestCluster } from '../support/cluster.js';
import { until } from '../support/until.js';

/** The member needs 25 ms for each. */
const waitingConnections = 35;
const instance = { namespace: 'prod', service: 'compute', id: 'crashed', address: '127.0.0.1', port: 5_000 };

/** Keeps a member's listen backlog filled with connections that send no request. */
function redial({ tls }: TestCluster, address: string): { connected: number } {
  const options = typeof tls?.ca === 'string' ? { ca: tls.ca } : {};
  const sessions = new Set<ClientHttp2Session>();
  const dials = { connected: 0, isOver: false };
  const dial = (): void => {
    if (dials.isOver) return;
    const session = connect(`${tls ? 'https' : 'http'}://${address}`, options);
    let pauseMs = 500;
    sessions.add(session.on('error', () => {}));
    session.once('remoteSettings', () => {
      dials.connected++;
      pauseMs = 0;
      session.destroy();
    });
    session.on('close', () => sessions.delete(session) && setTimeout(dial, pauseMs));
  };
  for (let i = 0; i < waitingConnections; i++) dial();
  onTestFinished(() => {
    dials.isOver = true;
    for (const session of sessions) session.destroy();
  });
  return dials;
}

it('redials of a restarted member raise no alarm and keep no dead instance, unlike a storm with renewals', async () => {
  const cluster = await TestCluster.start({ tls: true });
  onTestFinished(() => cluster.stop());
  const { registry, cluster: admin } = cluster.pinned('n1');
  const alarms = async () => (await admin.status()).alarms.map(({ kind, member }) => `${kind} ${member}`).join();
  await cluster.pinned('n3').registry.grant(instance, { ttlMs: 6_000 });
  await cluster.signal('n3', 'SIGTERM');
  const dials = redial(cluster, cluster.member('n3').client);
  cluster.boot('n3', { preload: new URL('../support/long-turns.mjs', import.meta.url) });

  await until('the member has probed its backlog', () => dials.connected > 3 * waitingConnections, 60_000);
  expect(await alarms()).not.toContain('overload');
  await until(
    'the instance expires',
    async () => (await registry.listInstances('prod', 'compute')).length === 0,
    30_000,
  );
  expect(await alarms()).not.toContain('overload');

  await cluster.pinned('n3').registry.grant(instance, { ttlMs: 6_000, timeoutMs: 30_000 });
  await until('the alarm is raised', async () => (await alarms()).includes('overload n3'), 30_000);
});
