/** The one long poll of a process: its updates, and how listings, adoption counts and drains see it. */
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { limits } from '../../../../src/base/limits.js';
import { seededRandom } from '../../../../src/base/random.js';
import { parseGrant } from '../../../../src/core/model/grant-text.js';
import { polledStarts, streamedStarts } from '../../../../src/protocols/quorate/mass-start.js';
import { startAnalysisApi } from '../../../server/config/analysis-api.js';
import { HttpApi } from '../../../support/http-api.js';
import { PollingProcess } from '../../../support/polling-process.js';
import { until } from '../../../support/until.js';
import { Users } from '../../../support/users.js';

const [document, service] = ['prod/app', 'prod/web'];
const web = { namespace: 'prod', service: 'web' };
const held = { waitMs: 600_000 };
const nothing = { acceptsOutcomes: true, documents: [], services: [] };

async function start() {
  const api = await startAnalysisApi();
  const { config, registry } = api.client();
  let ports = 0;
  const register = (id: string, more = {}) =>
    registry.grant({ ...web, id, address: '127.0.0.1', port: ++ports, ...more }, { ttlMs: 3_600_000 });
  await config.put(document, 'one');
  await register('a');
  const process = (name = 'worker', secret?: string) =>
    new PollingProcess(api.endpoint, name, { documents: [document], services: [service] }, secret);
  const subscriptions = () => api.replica.subscribers.all.size;
  return { ...api, config, registry, register, process, subscriptions, http: new HttpApi(api.endpoint) };
}

it('delivers documents and services once, and holds the next poll until one changes', async () => {
  const { process, config, register, registry } = await start();
  const worker = process();
  await worker.sync();
  expect([worker.valueOf(document), worker.idsOf(service)]).toEqual(['one', ['a']]);
  const [first] = await Promise.all([worker.poll(held), config.put(document, 'two')]);
  expect([first.services, worker.valueOf(document)]).toEqual([[], 'two']);
  await Promise.all([worker.poll(held), register('b')]);
  expect(worker.idsOf(service)).toEqual(['a', 'b']);
  await Promise.all([worker.poll(held), registry.deregister({ ...web, id: 'a' })]);
  expect(worker.idsOf(service)).toEqual(['b']);
  await Promise.all([worker.poll(held), config.delete(document)]);
  expect(worker.documents.get(document)?.error).toMatchObject({ status: 404, reason: 'CONFIG_NOT_FOUND' });
});

it('holds new instances back only for as long as their own service calls for', async () => {
  const { process, register, registry } = await start();
  const worker = process();
  worker.services.set('prod/other', undefined);
  await register('x', { service: 'other' });
  await worker.sync();
  // While the clock stands still, no hold ends.
  vi.spyOn(performance, 'now').mockReturnValue(performance.now());
  onTestFinished(() => void vi.restoreAllMocks());
  const intervalMs = vi.spyOn(polledStarts, 'intervalMs').mockReturnValue(0);
  const chargeStreams = vi.spyOn(streamedStarts, 'intervalMs');
  await Promise.all([worker.poll(held), register('b')]);
  expect(worker.idsOf(service)).toEqual(['a', 'b']);

  intervalMs.mockImplementation((path) => (path === service ? limits.massStartHoldMs : 0));
  const polled = worker.poll(held);
  for (const id of ['c', 'd']) await register(id);
  await register('y', { service: 'other' });
  await polled;
  expect([worker.idsOf(service), worker.idsOf('prod/other')]).toEqual([
    ['a', 'b', 'c', 'd'],
    ['x', 'y'],
  ]);

  await register('e');
  await Promise.all([worker.poll(held), registry.deregister({ ...web, id: 'a' })]);
  expect(worker.idsOf(service)).toEqual(['b', 'c', 'd', 'e']);
  expect(chargeStreams).not.toHaveBeenCalled();
});

it('counts each process of a consumer, and only once it has applied its version', async () => {
  const { process, config } = await start();
  const [one, other] = [process(), process()];
  await Promise.all([one.sync(), other.sync()]);
  await config.put(document, 'two');
  await Promise.all([one.poll(), other.poll()]);
  expect(await config.consumers(document)).toMatchObject({ total: 2, current: 0 });
  await Promise.all([one.poll({}, { pending: true }), other.poll({}, { rejected: 'too\nshort', using: 1 })]);
  expect(await config.consumers(document)).toMatchObject({
    current: 0,
    consumers: [{ refusal: 'too short', version: 1 }, { refusal: '' }],
  });
  await one.poll();
  expect(await config.consumers(document)).toMatchObject({ current: 1, refused: 1 });
});

it('is listed by name, and a drain waits until it has switched lists', async () => {
  const { process, registry, register } = await start();
  await register('b');
  const worker = process('night shift/1');
  await worker.sync();
  const name = `night.shift.1:${worker.id}`;
  expect((await registry.listSubscribers('prod', 'web')).subscribers).toMatchObject([{ name, current: true }]);
  const drain = (waitMs: number) => registry.drain({ ...web, id: 'a' }, { waitMs });
  const [, unconfirmed] = await Promise.all([worker.poll(held), drain(100)]);
  expect([worker.idsOf(service), unconfirmed.missing]).toEqual([['b'], [name]]);
  void worker.poll(held).catch(() => {});
  expect(await drain(30_000)).toEqual(expect.objectContaining({ subscribers: 1, acknowledged: 1, missing: [] }));
});

it('ends a held poll when it is woken or replaced', async () => {
  const { process } = await start();
  const worker = process();
  expect(await worker.wake()).toEqual({ known: false });
  await worker.sync();
  expect(await Promise.all([worker.poll(held), worker.wake()])).toEqual([nothing, { known: true }]);
  expect(await Promise.race([worker.poll(held), worker.poll(held)].map((each) => each.catch(() => {})))).toEqual(
    nothing,
  );
});

it.each(['leaves', 'hangs up', 'falls silent'])('keeps nothing of a process that %s', async (how) => {
  const { process, subscriptions, replica } = await start();
  const watchers = replica.hub.size;
  const worker = process();
  await worker.sync();
  expect(subscriptions()).toBe(2);
  if (how === 'leaves') await worker.poll({ leaving: true });
  if (how === 'hangs up') {
    void worker.poll(held).catch(() => {});
    await until('the poll is held', () => replica.hub.size > watchers);
    worker.hangUp();
  }
  await until('its subscriptions have ended', () => subscriptions() === 0);
  expect([replica.hub.size, await worker.wake()]).toEqual([watchers, { known: false }]);
});

it('serves an idle process without a quorum, until the member has been cut off for a while', async () => {
  const { process, replica } = await start();
  const worker = process();
  await worker.sync();
  replica.quorum = false;
  const polled = worker.poll({ waitMs: 1 });
  expect(await polled).toEqual(nothing);
  Object.assign(replica, { quorum: true, leaderContactAgeMs: 5_000 });
  await expect(worker.poll({ waitMs: 1 })).rejects.toMatchObject({ reason: 'NO_QUORUM' });
});

it('reports a wrong or forbidden name once, serves the others, and notices a new grant', async () => {
  const { process, replica } = await start();
  const users = new Users(replica).enable();
  const { name, secret } = users.with('service read prod/web');
  await expect(process().poll()).rejects.toMatchObject({ reason: 'LOGIN_REQUIRED' });
  const worker = process('worker', secret);
  for (const wrong of ['web', 'prod/a b']) worker.services.set(wrong, undefined);
  await worker.sync();
  const reasons = [...worker.documents.values(), ...worker.services.values()].map((each) => each?.error?.reason);
  expect(reasons).toEqual(['PERMISSION_DENIED', undefined, 'INVALID_FIELD', 'INVALID_NAME']);
  const polled = worker.poll(held);
  users.change({ action: 'addRole', role: 'reader', grants: [parseGrant('config read prod/*')] });
  users.change({ action: 'grantRole', user: name, role: 'reader' });
  await Promise.all([polled, worker.wake()]);
  await worker.sync();
  expect(worker.valueOf(document)).toBe('one');
});

it("keeps one user from ending or reporting for another's process", async () => {
  const { process, replica, subscriptions } = await start();
  const users = new Users(replica).enable();
  const grants = ['service read prod/web', 'config read prod/app'];
  const [own, other] = [
    process('worker', users.with(...grants).secret),
    process('worker', users.with(...grants).secret),
  ];
  Object.assign(other, { id: own.id });
  await own.sync();
  await other.poll({ leaving: true });
  const query = { ...web, revision: replica.machine.revision, sought: [] };
  expect([subscriptions(), replica.subscribers.state(query).subscribers]).toEqual([2, 1]);
});

it.each([
  [{ errors: 2, calls: 1 }, /errors/],
  [{ consumer: '{"nmae":"a"}' }, /unknown field "nmae"/],
  [{ services: [{ name: service }, { name: service }] }, /must not repeat/],
  [{ services: Array(limits.servicesPerProcess + 1).fill({ name: service }) }, /services.length .*must be 0 to 1000/],
  [{ waitMs: limits.httpWaitMs + 1 }, /waitMs/],
  [{ exit: { cause: 'bored' } }, /must be one of/],
])('rejects invalid poll %#', async (fields, message) => {
  const { process, subscriptions } = await start();
  await expect(process().poll(fields as object)).rejects.toThrow(message);
  expect(subscriptions()).toBe(0);
});

it('delivers more than fits into one response', async () => {
  const { process, config } = await start();
  const worker = process();
  for (let n = 0; n < limits.servicesPerProcess - 1; n++) worker.services.set(`prod/other-${n}`, undefined);
  for (let n = 0; n < 6; n++) {
    await config.put(`prod/large-${n}`, 'x'.repeat(500_000));
    worker.documents.set(`prod/large-${n}`, undefined);
  }
  expect((await worker.poll()).documents.length).toBeLessThan(7);
  await worker.sync();
  expect([...worker.documents.values(), ...worker.services.values()]).not.toContain(undefined);
});

describe('with random changes, lost responses and changing subscriptions', () => {
  it.each([1, 2, 3, 4, 5, 6])('is called current only if it is, and converges (seed %i)', async (seed) => {
    const { process, config, registry, register, endpoint, http } = await start();
    const random = seededRandom(seed);
    const pick = <Item>(items: readonly Item[]) => items[Math.floor(random() * items.length)] as Item;
    const workers = ['w1', 'w2', 'w3'].map((name) => [name, process(name)] as const);
    const names = [document, 'prod/other'];
    const instance = () => ({ ...web, id: pick(['a', 'b', 'c']) });
    const open = async () =>
      (await config.releases.list('prod', { open: true }).next()).value ?? { namespace: 'prod', id: 1 };
    const changes = [
      (step: number) => config.put(pick(names), `put ${step}`),
      (step: number) => config.release(pick(names), `new ${step}`, { steps: [{ count: 1 }], manual: true }),
      async () => config.releases.abort(await open()),
      async () => config.releases.promote(await open()),
      () => config.delete(pick(names)),
      () => register(instance().id, { weight: pick([100, 300]) }),
      () => registry.deregister(instance()),
      () => registry.setStatus(instance(), pick(['UP', 'DRAINING'] as const), { operator: 'ann' }),
    ];
    const truthOf = async (consumer: string, name: string) => {
      const response = await fetch(`http://${endpoint}/api/v1/config/${name}?consumer=${consumer}&leaving`);
      return response.ok ? response.text() : undefined;
    };
    const balanced = async () =>
      (await http.call('GET /services/{namespace}/{service}', { ...web, balanced: true })).instances;
    for (let step = 0; step < 60; step++) {
      const [, worker] = pick(workers);
      const toggle = () => worker.documents.delete('prod/other') || worker.documents.set('prod/other', undefined);
      await pick(changes)(step).catch(() => {});
      await pick([() => worker.send(), () => worker.poll(), () => worker.sync(), async () => toggle()])();
      const { subscribers } = await registry.listSubscribers('prod', 'web');
      const { consumers } = await config.consumers(document);
      for (const [name, each] of workers) {
        // A process may hold a newer state than it has confirmed, but never an older one.
        if (subscribers.some((row) => row.current && row.name.endsWith(each.id)))
          expect(each.services.get(service)?.instances, `step ${step}`).toEqual(await balanced());
        if (consumers.some((row) => row.current && row.name === name))
          expect(each.valueOf(document), `step ${step}`).toBe(await truthOf(name, document));
      }
    }
    for (const [name, each] of workers) {
      await each.sync();
      expect(each.services.get(service)?.instances).toEqual(await balanced());
      for (const key of each.documents.keys()) expect(each.valueOf(key)).toBe(await truthOf(name, key));
    }
    await Promise.all(workers.map(([, each]) => each.sync()));
    expect(await config.consumers(document)).toMatchObject({ total: 3, current: 3 });
    expect(await registry.listSubscribers('prod', 'web')).toMatchObject({ total: 3, current: 3 });
  });
});
