/**
 * Restarts each member in turn. While one is down, instances are removed, checks and a webhook are replaced, and the log
 * grows. Then a program crashes. The oracle is what the instances and the webhook's receiver saw.
 */
import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { expect, it } from 'vitest';
import type { HealthCheck, Registration } from '../../../src/client/index.js';
import { until } from '../../../src/testing/index.js';
import { WebhookReceiver } from '../../support/webhook-receiver.js';
import { Site } from '../site.js';
import type { CrasherInput } from './crasher.js';

const instancesPerKind = 30;
const writesWhileDown = 6_000;
const ttlMs = 4_000;
/** The guarantees allow 3 s in a healthy cluster, and two election timeouts for an election. */
const allowanceMs = 3_000 + 2_000;

const checkOf = (path: string): HealthCheck => ({ kind: 'http', path, intervalMs: 1_000, timeoutMs: 30_000, fall: 1 });

it(
  'a restart changes no healthy instance, contacts nothing that was removed, and keeps no dead one',
  { timeout: 600_000 },
  () =>
    Site.with({ members: 3 }, async (site) => {
      const { cluster, admin } = site;
      const { token } = await site.addUser('programs', ['service register prod/*']);
      const paths = await serveInstances(site);
      const receiver = await WebhookReceiver.start();
      site.onStop(() => receiver.close());
      const history = watchHealth(site, ['own', 'inherits']);

      const at = (service: string, id: string) => ({
        namespace: 'prod',
        service,
        id,
        address: '127.0.0.1',
        port: paths.port,
      });
      const ids = Array.from({ length: instancesPerKind }, (_, i) => `i${i}`);
      /** Moves the checks of both services to the round's paths. A changed registration is unchecked until its next probe. */
      async function configure(round: number): Promise<Registration[]> {
        await admin.registry.putService(
          'prod',
          'inherits',
          { checks: [checkOf(`/${round}/inherits`)] },
          { force: true },
        );
        await admin.webhooks.create(`hook-${round}`, receiver.url(`/${round}`), { events: ['config'] });
        const checks = [checkOf(`/${round}/own`)];
        await Promise.all(ids.map((id) => admin.registry.grant({ ...at('own', id), checks }, { ttlMs: 3_600_000 })));
        const removed = [checkOf(`/${round}/removed`)];
        return Promise.all(ids.map((id) => admin.registry.register({ ...at('removed', id), checks: removed })));
      }
      const probed = (round: number, times: number) =>
        site.until(`the instances of round ${round} are probed`, () =>
          ['own', 'inherits', 'removed'].every((kind) => paths.count(`/${round}/${kind}`) >= times * instancesPerKind),
        );

      let registrations = await configure(0);
      for (const id of ids) await admin.registry.grant(at('inherits', id), { ttlMs: 3_600_000 });
      await probed(0, 2);

      const leader = await cluster.leader();
      const order = [...cluster.members.map(({ name }) => name).filter((name) => name !== leader), leader];
      for (const [old, name] of order.entries()) {
        const round = old + 1;
        // Three crashes in one service would start self-preservation.
        const id = `crash-${round}`;
        const gone = watchHealth(site, [id]);
        const input: CrasherInput = { endpoints: cluster.endpoints, token, instance: at(id, id), ttlMs };
        const crasher = await site.run(new URL('crasher.ts', import.meta.url), input, () => {});
        await site.until('the program has registered', () => gone.listed.has(id));

        process.kill(cluster.pid(name), 'SIGTERM');
        await until(`${name} has stopped`, () => !isAlive(cluster.pid(name)));
        await writeKeys(site);
        await Promise.all(registrations.map((registration) => registration.close()));
        await admin.webhooks.delete(`hook-${old}`);
        registrations = await configure(round);
        await probed(round, 2);
        paths.retire(`/${old}/`);
        const deliveries = receiver.payloads(`/${old}`).length;

        const restarted = cluster.restart(name);
        crasher.kill('SIGKILL');
        const crashedAt = performance.now();
        await restarted;
        await admin.config.put('prod/round', `${round}`);
        await site.until('the webhook has the change', () => receiver.payloads(`/${round}`).length > 0);
        await site.until('the crashed instance is gone', () => !gone.listed.has(id));
        // The restarted member has its share of the checks again by now.
        await probed(round, paths.count(`/${round}/own`) / instancesPerKind + 3);

        const listedMs = Math.round((gone.removedAt.get(id) ?? Number.NaN) - crashedAt);
        console.log(
          `${name}: ${paths.unwanted.length} outdated probes; the crashed instance left after ${listedMs} ms`,
        );
        expect.soft(paths.unwanted.splice(0), `outdated probes after the restart of ${name}`).toEqual([]);
        expect.soft(history.failed.splice(0), `instances that failed after the restart of ${name}`).toEqual([]);
        expect.soft(receiver.payloads(`/${old}`)).toHaveLength(deliveries);
        expect.soft(listedMs).toBeLessThan(ttlMs + allowanceMs);
        expect.soft((await admin.cluster.status()).alarms).toEqual([]);
      }
      expect(history.listed.size).toBe(instancesPerKind);
    }),
);

/** One server stands in for all instances. A retired path fails, as it would in a new version or on a reused address. */
async function serveInstances(site: Site) {
  const counts = new Map<string, number>();
  const retired: string[] = [];
  const unwanted: string[] = [];
  const server = createServer(({ url = '' }, response) => {
    const isRetired = retired.some((prefix) => url.startsWith(prefix));
    if (isRetired) unwanted.push(url);
    counts.set(url, (counts.get(url) ?? 0) + 1);
    response.writeHead(isRetired ? 404 : 200).end();
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  site.onStop(async () => server.close().closeAllConnections());
  return {
    port: (server.address() as AddressInfo).port,
    unwanted,
    count: (path: string) => counts.get(path) ?? 0,
    retire: (prefix: string) => retired.push(prefix),
  };
}

function watchHealth(site: Site, services: readonly string[]) {
  const seen = { listed: new Set<string>(), removedAt: new Map<string, number>(), failed: [] as string[] };
  const follow = async (service: string, signal: AbortSignal) => {
    for await (const event of site.admin.registry.watch({ namespace: 'prod', services: [service], signal })) {
      if (event.kind === 'progress') continue;
      for (const { id, health } of event.kind === 'snapshot' ? event.items : event.updated) {
        seen.listed.add(id);
        if (health === 'FAILING' || health === 'SUSPECT') seen.failed.push(`${service}/${id} ${health}`);
      }
      for (const { id } of event.kind === 'changes' ? event.removed : []) {
        seen.listed.delete(id);
        seen.removedAt.set(id, performance.now());
      }
    }
  };
  const stopping = new AbortController();
  const following = Promise.all(services.map((service) => follow(service, stopping.signal)));
  site.onStop(() => {
    stopping.abort();
    return following;
  });
  return seen;
}

async function writeKeys({ admin }: Site): Promise<void> {
  const bulk = admin.bulk();
  for (let i = 0; i < writesWhileDown; i++) await bulk.put(`filler/${i}`, 'x'.repeat(2_000));
  await bulk.end();
}

function isAlive(pid: number): boolean {
  try {
    return process.kill(pid, 0);
  } catch {
    return false;
  }
}
