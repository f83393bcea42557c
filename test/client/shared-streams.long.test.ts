/** Tests service views that share streams, against a member's real handlers and with authentication enabled. */
import { afterEach, beforeEach, expect, test } from 'vitest';
import { seededRandom } from '../../src/base/random.js';
import { watchService } from '../../src/client/balancing/service.js';
import { connectWith } from '../../src/client/client.js';
import type { QuorateClient, RegistryView } from '../../src/client/index.js';
import { type Api, startApi } from '../server/api-client.js';
import { Users } from '../support/users.js';

let api: Api;
let users: Users;
let root: QuorateClient;
const clients: QuorateClient[] = [];

function client(token: string, settingsMs = 30_000): QuorateClient {
  const tuning = { membersMs: Number.POSITIVE_INFINITY, deniedMs: 10, mergeMs: 5, acknowledgeMs: 5, progressMs: 2_000 };
  const made = connectWith({ endpoints: `127.0.0.1:${api.server.port}`, token }, { ...tuning, settingsMs });
  clients.push(made);
  return made;
}

const soon = <T>(look: () => T) => expect.poll(look, { timeout: 30_000, interval: 10 });
const register = (service: string, id: string) =>
  root.registry.grant({ namespace: 'prod', service, id, address: '127.0.0.1', port: 80 }, { ttlMs: 600_000 });
/** The services of each stream that the member serves. */
const streams = () =>
  [...api.replica.subscribers.all].map(({ subject }) => subject.kind === 'services' && subject.services.join()).sort();

beforeEach(async () => {
  api = await startApi();
  users = new Users(api.replica).enable();
  root = client(users.token('root', 'all', ['admin']));
});

afterEach(async () => {
  await Promise.all(clients.splice(0).map((each) => each.close()));
  await api.stop();
});

test('an invalid name or a missing permission fails only its own view', async () => {
  const { name, secret } = users.with('service read prod/a', 'service read prod/b', 'service read prod/c');
  const { registry } = client(secret);
  const view = (service: string) => registry.view('prod', service);
  const [a, b, c] = [view('a'), view('b'), view('c')];
  await Promise.all([
    expect(view('secret').ready()).rejects.toMatchObject({ reason: 'PERMISSION_DENIED' }),
    expect(view('not valid').ready()).rejects.toMatchObject({ reason: 'INVALID_NAME' }),
  ]);
  await soon(streams).toEqual(['a,b,c']);

  users.revoke(name, 'service read prod/b');
  await soon(() => b.error?.reason).toBe('PERMISSION_DENIED');
  for (const service of ['b', 'a']) await register(service, 'new');
  await soon(() => a.current.size).toBe(1);
  expect([a.error, c.error, b.closed, b.current.size]).toEqual([undefined, undefined, false, 0]);

  users.grant(name, 'service read prod/b');
  await soon(() => [b.error, b.current.size]).toEqual([undefined, 1]);
  await soon(streams).toEqual(['a,b,c']);
  expect([a, b, c].map(({ drifts }) => drifts)).toEqual([0, 0, 0]);
});

test("load balancers on one stream each get their service's settings at once", async () => {
  await root.registry.putService('prod', 'a', { policy: 'pick_first' });
  // This client does not poll the settings again during the test.
  const { registry } = client(users.token('root', 'balancer', ['admin']), 3_600_000);
  const [a, b] = ['a', 'b'].map((name) => watchService(registry, 'prod', name).service);
  await Promise.all([a?.ready(), b?.ready(), registry.view('prod', 'plain').ready()]);
  expect(streams()).toEqual(['a,b,plain']);
  await root.registry.putService('prod', 'b', { policy: 'least_request' });
  await soon(() => [a?.policy, b?.policy]).toEqual(['pick_first', 'least_request']);
});

test('views that open and close amid changes see each change once, and end up on one stream', async () => {
  const random = seededRandom(64);
  const services = ['a', 'a-b', 'b', 'c', 'd'];
  const written = new Map(services.map((service) => [service, [] as number[]]));
  const views = new Map<string, { view: RegistryView; from: number; seen: number[] }>();
  const expected = (service: string, from: number) => written.get(service)?.filter((revision) => revision > from);
  const subscribers = new Set<string>();
  for (let step = 0; step < 300; step++) {
    const service = services[Math.floor(random() * services.length)] ?? '';
    const open = views.get(service);
    if (!open) {
      const view = root.registry.view('prod', service);
      await view.ready();
      const seen: number[] = [];
      view.onChange(({ revision }) => seen.push(revision));
      views.set(service, { view, from: view.revision, seen });
    } else if (random() < 0.25) {
      await soon(() => open.seen).toEqual(expected(service, open.from));
      expect(open.view.drifts).toBe(0);
      open.view.close();
      views.delete(service);
    } else {
      const { revision } = await register(service, `i${step % 7}`);
      written.get(service)?.push(revision);
    }
    for (const { name, subject } of api.replica.subscribers.all)
      if (subject.kind === 'services' && subject.services.length > 1) subscribers.add(name);
  }
  expect(subscribers.size).toBeGreaterThan(0);
  await soon(streams).toEqual([[...views.keys()].sort().join()]);
  for (const [service, { view, from, seen }] of views) {
    written.get(service)?.push((await register(service, 'last')).revision);
    await soon(() => seen).toEqual(expected(service, from));
    expect(view.drifts).toBe(0);
    view.close();
  }
  await soon(streams).toEqual([]);
});
