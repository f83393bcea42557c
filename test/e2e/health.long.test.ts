/**
 * Health checks in a real cluster: detection, flap suppression, and failover when the checking member dies. The detection
 * time is tested in test/server/registry/checks/health-checks.medium.test.ts.
 */
import { once } from 'node:events';
import { createServer, type Server } from 'node:http';
import type { AddressInfo } from 'node:net';
import { afterAll, afterEach, beforeAll, describe, expect, it } from 'vitest';
import { fnv1a } from '../../src/base/hash.js';
import type { Health, HealthCheck, Instance } from '../../src/client/index.js';
import { instanceKey } from '../../src/core/model/registry-keys.js';
import { memberIdOf } from '../../src/member/settings/identity.js';
import { ownerOf } from '../../src/server/registry/checks/ownership.js';
import { TestCluster } from '../support/cluster.js';
import { until } from '../support/until.js';

/** Returns an instance's response to its nth probe: an HTTP status, or none. */
type ProbeResponse = (probe: number) => number | 'silence';

/** An instance with a configurable response that counts its probes. */
class Endpoint {
  probes = 0;
  answer: ProbeResponse = () => 200;
  port = 0;
  private readonly server: Server = createServer((_request, response) => {
    const status = this.answer(this.probes++);
    if (status !== 'silence') response.writeHead(status).end();
  });

  async up(): Promise<void> {
    this.server.listen(this.port, '127.0.0.1');
    await once(this.server, 'listening');
    this.port = (this.server.address() as AddressInfo).port;
  }

  /** Simulates a dead process by refusing connections. */
  async down(): Promise<void> {
    if (!this.server.listening) return;
    this.server.close();
    this.server.closeAllConnections();
    await once(this.server, 'close');
  }
}

const intervalMs = 500;
/** The timeout is long, so that a slow host does not fail a probe. */
const check: HealthCheck = { kind: 'http', path: '/ready', intervalMs, timeoutMs: 60_000, rise: 2, fall: 3 };

describe('health checks', () => {
  let cluster: TestCluster;
  const endpoints: Endpoint[] = [];
  beforeAll(async () => {
    cluster = await TestCluster.start();
  });
  afterAll(() => cluster.stop());
  afterEach(async () => {
    for (const endpoint of endpoints.splice(0)) await endpoint.down();
  });

  async function endpoint(): Promise<Endpoint> {
    const made = new Endpoint();
    endpoints.push(made);
    await made.up();
    return made;
  }

  async function register(service: string, id: string, port: number, checked = check): Promise<void> {
    const instance = { namespace: 'prod', service, id, address: '127.0.0.1', port, checks: [checked] };
    await cluster.client().registry.grant(instance, { ttlMs: 600_000 });
  }

  /** Records the sequence of health states that a consumer sees for an instance. */
  async function follow(service: string, id: string): Promise<{ seen: Health[]; now: () => Instance | undefined }> {
    const seen: Health[] = [];
    const view = cluster.client().registry.view('prod', service);
    await view.ready();
    const now = () => [...view.current.values()].find((instance) => instance.id === id);
    const look = () => {
      const health = now()?.health;
      if (health && health !== seen.at(-1)) seen.push(health);
    };
    view.onChange(look);
    look();
    return { seen, now };
  }

  it.each([
    ['is gone', (unhealthy: Endpoint) => unhealthy.down(), /^http check of \/ready on port \d+: connection refused$/],
    [
      'answers nothing',
      (unhealthy: Endpoint) => {
        unhealthy.answer = () => 'silence';
      },
      /: timed out after 400 ms$/,
    ],
    [
      'returns an error status',
      (unhealthy: Endpoint) => {
        unhealthy.answer = () => 503;
      },
      /: returned HTTP 503$/,
    ],
  ] as const)('detect an instance that %s', async (what, fails, reason) => {
    const unhealthy = await endpoint();
    const service = what.replaceAll(' ', '-');
    await register(service, 'sick', unhealthy.port, what === 'answers nothing' ? { ...check, timeoutMs: 400 } : check);
    const { seen, now } = await follow(service, 'sick');
    await until('it passes', () => seen.at(-1) === 'PASSING');
    await until('it was probed again', () => unhealthy.probes > 1);
    await fails(unhealthy);
    await until('it fails', () => seen.at(-1) === 'FAILING');
    expect(now()?.healthReason).toMatch(reason);
  });

  it('ignore an instance that flaps on every probe, and never change faster than the thresholds allow', async () => {
    const flapping = await endpoint();
    flapping.answer = (probe) => (probe % 2 === 0 ? 200 : 503);
    await register('flapping', 'one', flapping.port);
    const { seen } = await follow('flapping', 'one');
    await until('it was probed often', () => flapping.probes >= 12);
    expect(seen.filter((health) => health !== 'UNCHECKED')).toEqual(['PASSING']);
    const begin = flapping.probes;
    flapping.answer = (probe) => ((probe - begin) % 5 < 3 ? 503 : 200);
    await until('three cycles have passed', () => flapping.probes - begin > 15, 30_000);
    const changes = seen.filter((health) => health !== 'UNCHECKED').slice(1);
    expect(changes.slice(0, 6)).toEqual(['FAILING', 'PASSING', 'FAILING', 'PASSING', 'FAILING', 'PASSING']);
    expect(changes.length).toBeLessThanOrEqual(7);
  });

  it('run on one member each, and move to another when that member is killed', async () => {
    const members = cluster.members.map(({ name }) => memberIdOf('test', name));
    const leader = await cluster.leader();
    const victims = [leader, ...cluster.others(leader)].slice(0, 2);
    for (const victim of victims) {
      const own = (id: string) =>
        ownerOf(fnv1a(instanceKey('prod', `of-${victim}`, id)), members) === memberIdOf('test', victim);
      const id = Array.from({ length: 100 }, (_, i) => `i${i}`).find(own) ?? '';
      const watched = await endpoint();
      await register(`of-${victim}`, id, watched.port);
      const { seen, now } = await follow(`of-${victim}`, id);
      await until('it passes', () => seen.at(-1) === 'PASSING');
      const start = performance.now();
      const before = watched.probes;
      await until('it was probed some times', () => watched.probes - before >= 6);
      expect(performance.now() - start).toBeGreaterThan(4 * intervalMs);
      await cluster.kill(victim);
      const killed = watched.probes;
      await until('another one probes it', () => watched.probes > killed + 1, 10_000);
      expect(seen.at(-1)).toBe('PASSING');
      await watched.down();
      await until('it fails', () => seen.at(-1) === 'FAILING');
      expect(now()?.healthReason).toMatch(/connection refused$/);
      cluster.boot(victim);
      await cluster.leader();
    }
  });
});
