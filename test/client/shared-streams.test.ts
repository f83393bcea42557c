/** Tests how service views share streams, against scripted members. See also shared-streams.long.test.ts. */
import { afterEach, beforeEach, expect, test } from 'vitest';
import {
  type AcknowledgeRequest,
  type AcknowledgeResponseIn,
  registryService,
  type WatchRegistryRequest,
  type WatchRegistryResponseIn,
} from '../../src/wire/proto/gen/quorate.js';
import { until } from '../support/until.js';
import { FakeCluster, type FakeStream } from './fake-server.js';

interface Opened extends WatchRegistryRequest {
  readonly member: number;
  readonly stream: FakeStream<WatchRegistryResponseIn>;
}

let cluster: FakeCluster;
let opened: Opened[];
let acknowledgments: AcknowledgeRequest[];

beforeEach(async () => {
  cluster = await FakeCluster.start(2);
  opened = [];
  acknowledgments = [];
  for (const [at, member] of cluster.members.entries()) {
    member.onStream(registryService.watch, (request: WatchRegistryRequest, stream: Opened['stream']) => {
      opened.push(Object.assign(request, { member: at, stream }));
    });
    member.onUnary<AcknowledgeRequest, AcknowledgeResponseIn>(registryService.acknowledge, (request, call) => {
      acknowledgments.push(request);
      call.respond({ known: true });
    });
  }
});
afterEach(() => cluster.stop());

const instance = (service: string, revision: number, status: 1 | 2 = 1) =>
  ({ namespace: 'prod', service, id: 'i', status, revision }) as const;
const watchNumber = (n: number) => until(`watch ${n} is opened`, () => opened[n]);
const leavers = () => acknowledgments.filter(({ leaving }) => leaving).map(({ subscriber }) => subscriber);

function sendSnapshot({ stream, services }: Opened, revision: number, timelineId = 1): void {
  const instances = services.map((service) => instance(service, revision));
  stream.send({ header: { revision, timelineId }, snapshot: { instances } });
}

function sendDrain({ stream }: Opened, service: string, revision: number): void {
  stream.send({ header: { revision, timelineId: 1 }, changes: { updated: [instance(service, revision, 2)] } });
}

/** Opens views of `a` and `b` one after the other, and waits until the client tries to merge their streams. */
async function startMerge() {
  const { registry } = cluster.client({}, { mergeMs: 20, acknowledgeMs: 5 });
  const a = registry.view('prod', 'a');
  const first = await watchNumber(0);
  sendSnapshot(first, 5);
  const b = registry.view('prod', 'b');
  const second = await watchNumber(1);
  sendSnapshot(second, 5);
  const merged = await watchNumber(2);
  expect(merged).toMatchObject({ services: ['a', 'b'], afterRevision: 5 });
  const seen: number[] = [];
  a.onChange(({ revision }) => seen.push(revision));
  return { a, b, first, second, merged, seen };
}

test('views that open together share a stream, unless they need their own', async () => {
  const { registry } = cluster.client();
  for (const service of ['a', 'b', 'b']) registry.view('prod', service);
  registry.view('test', 'a');
  registry.view('prod', 'named', { subscriber: 'me' });
  registry.view('prod', 'selected', { selector: { zones: ['z'] } });
  registry.view('prod', 'closed').close();
  for (let n = 0; n < 129; n++) registry.view('many', `s${n}`);
  await watchNumber(6);
  const streams = opened.map(
    ({ namespace, services }) => `${namespace} ${services.length > 2 ? services.length : services}`,
  );
  expect(streams.sort()).toEqual([
    'many 128',
    'many s128',
    'prod a,b',
    'prod b',
    'prod named',
    'prod selected',
    'test a',
  ]);
});

test('a view gets only its own service, and a drain is acknowledged after its listeners', async () => {
  const { registry } = cluster.client({}, { acknowledgeMs: 60_000 });
  const [a, b] = [registry.view('prod', 'a'), registry.view('prod', 'b')];
  const shared = await watchNumber(0);
  sendSnapshot(shared, 5);
  await b.ready();
  const seen: string[] = [];
  a.onChange(() => seen.push('a'));
  b.onChange(() => seen.push('b'));
  sendDrain(shared, 'b', 6);
  await until('the drain is acknowledged', () => acknowledgments.some(({ revision }) => revision === 6));
  expect(seen).toEqual(['b']);
  expect([a.current.get('i'), b.current.get('i')]).toMatchObject([
    { service: 'a', status: 'UP' },
    { service: 'b', status: 'DRAINING' },
  ]);
  expect(a.revision).toBe(6);
});

test('the old subscribers leave only when the member serves the merged stream', async () => {
  const { b, first, second, merged, seen } = await startMerge();
  await until('the new subscriber has acknowledged', () =>
    acknowledgments.some(({ subscriber, revision }) => subscriber === merged.subscriber && revision === 5),
  );
  expect([leavers(), first.stream.cancelled]).toEqual([[], false]);
  sendDrain(merged, 'a', 6);
  await until('both have left', () => leavers().length === 2);
  expect(leavers()).toEqual([first.subscriber, second.subscriber]);
  expect([seen, b.revision]).toEqual([[6], 6]);
});

test('a merge is abandoned if an old stream has moved on', async () => {
  const { first, merged, seen } = await startMerge();
  sendDrain(first, 'a', 6);
  await until('the change has arrived', () => seen.length === 1);
  sendDrain(merged, 'a', 6);
  await until('the new subscriber has left', () => leavers().includes(merged.subscriber));
  sendDrain(first, 'a', 7);
  await until('the old stream still delivers', () => seen.includes(7));
  expect(seen).toEqual([6, 7]);
});

test.each(['QUOTA_EXCEEDED', 'PERMISSION_DENIED', 'INVALID_FIELD'])(
  'views do not notice %s in a merge',
  async (reason) => {
    const { a, first, merged, seen } = await startMerge();
    merged.stream.reject(reason);
    sendDrain(first, 'a', 6);
    await until('the merge is tried again', () => {
      sendSnapshot(opened[1] ?? first, 6);
      return opened[3];
    });
    expect([seen, a.error, opened[3]?.member]).toEqual([[6], undefined, 0]);
  },
);

test('a rejected shared stream continues as one stream per view, which notice a restore', async () => {
  const { registry } = cluster.client({}, { mergeMs: 60_000 });
  const [a, b] = [registry.view('prod', 'a'), registry.view('prod', 'b')];
  const shared = await watchNumber(0);
  expect(shared).toMatchObject({ services: ['a', 'b'], withSettings: false });
  sendSnapshot(shared, 5);
  await a.ready();
  shared.stream.reject('INVALID_FIELD');
  const [ownA, ownB] = [await watchNumber(1), await watchNumber(2)];
  expect([ownA, ownB]).toMatchObject([
    { services: ['a'], afterRevision: 5, withSettings: false },
    { services: ['b'], afterRevision: 5, withSettings: false },
  ]);
  ownB.stream.reject('INVALID_NAME');
  ownA.stream.send({ header: { revision: 9, timelineId: 2 }, progress: {} });
  const restarted = await watchNumber(3);
  expect(restarted.afterRevision).toBeUndefined();
  sendSnapshot(restarted, 3, 2);
  await until('the view has the restored state', () => a.revision === 3 && b.closed);
  expect([a.error, b.error?.reason]).toEqual([undefined, 'INVALID_NAME']);
  expect(leavers()).not.toContain(shared.subscriber);
});

test('a shared stream fails over as one', async () => {
  const { registry } = cluster.client();
  const views = [registry.view('prod', 'a'), registry.view('prod', 'b')];
  const shared = await watchNumber(0);
  sendSnapshot(shared, 5);
  await views[1]?.ready();
  cluster.member(0).kill();
  const { subscriber } = shared;
  expect(await watchNumber(1)).toMatchObject({ member: 1, services: ['a', 'b'], afterRevision: 5, subscriber });
});

test('closing the client closes a view whose stream has not started', async () => {
  const client = cluster.client();
  const view = client.registry.view('prod', 'a');
  await client.close();
  expect([view.closed, view.error]).toEqual([true, undefined]);
  expect(client.registry.view('prod', 'a').error?.reason).toBe('CANCELLED');
});
