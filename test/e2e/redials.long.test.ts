/** Clients that have failed over keep dialing the member that they left, and their connections carry no renewals. */
import { type ClientHttp2Session, connect } from 'node:http2';
import { expect, it, onTestFinished } from 'vitest';
import { TestCluster } from '../support/cluster.js';
import { until } from '../support/until.js';

/**
 * How long connections wait in the backlog. It must be above `limits.slowAcceptMs`, and below `limits.connectPatienceMs`,
 * past which clients give up and the member really is overloaded.
 */
const targetWaitMs = 900;
/** The member needs 25 ms for each connection, and longer on a busy host. A few are always in their handshake. */
const connections = { min: 8, max: 35 };
const instance = { namespace: 'prod', service: 'compute', id: 'crashed', address: '127.0.0.1', port: 5_000 };

/** Keeps a member's listen backlog filled with connections that send no request. */
function redial({ tls }: TestCluster, address: string): { connected: number } {
  const options = typeof tls?.ca === 'string' ? { ca: tls.ca } : {};
  const sessions = new Set<ClientHttp2Session>();
  const dials = { connected: 0, isOver: false };
  let wanted = connections.min;
  const dial = (): void => {
    const session = connect(`${tls ? 'https' : 'http'}://${address}`, options);
    let pauseMs = 500;
    sessions.add(session.on('error', () => {}));
    const [startedAt, position] = [performance.now(), sessions.size];
    session.once('remoteSettings', () => {
      dials.connected++;
      const msEach = (performance.now() - startedAt) / position;
      wanted = Math.min(Math.max(targetWaitMs / msEach, connections.min), connections.max);
      pauseMs = 0;
      session.destroy();
    });
    session.on('close', () => sessions.delete(session) && setTimeout(fill, pauseMs));
  };
  const fill = (): void => {
    while (!dials.isOver && sessions.size < wanted) dial();
  };
  fill();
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

  await until('the member has probed its backlog', () => dials.connected > 3 * connections.max, 60_000);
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
