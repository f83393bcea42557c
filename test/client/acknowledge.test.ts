import { setTimeout as pause } from 'node:timers/promises';
import { afterEach, beforeEach, describe, expect, test } from 'vitest';
import {
  type AcknowledgeRequest,
  type AcknowledgeResponseIn,
  registryService,
  type WatchRegistryRequest,
  type WatchRegistryResponseIn,
} from '../../src/wire/proto/gen/quorate.js';
import { until } from '../support/until.js';
import { FakeCluster, type FakeStream } from './fake-server.js';

const instance = (id: string, revision: number, status: 1 | 2 = 1) =>
  ({ namespace: 'prod', service: 'compute', id, status, revision }) as const;
const { acknowledge, watch } = registryService;

interface Asked {
  readonly member: number;
  readonly request: WatchRegistryRequest;
  readonly stream: FakeStream<WatchRegistryResponseIn>;
}

let cluster: FakeCluster;
let streams: Asked[];
/** The acknowledgments that the members received, as 'member: revision' or 'member: leaving'. */
let received: string[];
/** The number of upcoming acknowledgments that a member reports as from an unknown subscriber. */
let unknown: number;

beforeEach(async () => {
  cluster = await FakeCluster.start(2);
  streams = [];
  received = [];
  unknown = 0;
  for (const [at, member] of cluster.members.entries()) {
    member.onStream(watch, (request: WatchRegistryRequest, stream: FakeStream<WatchRegistryResponseIn>) => {
      streams.push({ member: at, request, stream });
      if (request.afterRevision === undefined)
        stream.send({ header: { revision: 5 }, snapshot: { instances: [instance('a', 3), instance('b', 4)] } });
    });
    member.onUnary<AcknowledgeRequest, AcknowledgeResponseIn>(acknowledge, (request, call) => {
      expect(request.subscriber).toBe(streams.at(-1)?.request.subscriber);
      received.push(`${at}: ${request.leaving ? 'leaving' : request.revision}`);
      call.respond({ header: { revision: 5 }, known: unknown-- <= 0 });
    });
  }
});
afterEach(() => cluster.stop());

const draining = (revision: number): WatchRegistryResponseIn => ({
  header: { revision },
  changes: { updated: [instance('a', revision, 2)] },
});
/** Its requests outlast the test, so a client that waits for an unresponsive member hangs. */
const client = (acknowledgeMs: number, closeMs = 60_000) =>
  cluster.client({ timeoutMs: 3_600_000 }, { acknowledgeMs, closeMs });

describe('a view', () => {
  test('acknowledges a draining instance immediately after calling its listeners', async () => {
    const view = client(60_000).registry.view('prod', 'compute');
    await view.ready();
    expect(streams[0]?.request.subscriber).toMatch(/^[A-Za-z0-9._:-]{1,128}$/);
    let acted = 0;
    view.onChange(({ revision }) => {
      expect(received).toEqual([]);
      acted = revision;
    });
    streams[0]?.stream.send({ header: { revision: 6 }, changes: { updated: [instance('c', 6)] } });
    streams[0]?.stream.send(draining(7));
    await until('the member has the acknowledgment', () => received.length > 0);
    expect(acted).toBe(7);
    expect(received).toEqual(['0: 7']);
  });

  test('acknowledges other changes after the batching delay', async () => {
    const view = client(5).registry.view('prod', 'compute');
    await view.ready();
    await until('the snapshot is acknowledged', () => received.includes('0: 5'));
    streams[0]?.stream.send({ header: { revision: 6 }, changes: { updated: [instance('c', 6)] } });
    await until('the change is acknowledged', () => received.includes('0: 6'));
  });

  test('paces the acknowledgments of added instances, but not that of a drain', async () => {
    const view = client(100).registry.view('prod', 'compute');
    await view.ready();
    await until('the snapshot is acknowledged', () => received.includes('0: 5'));
    // Outlast the batching delay, but not the pace.
    for (const revision of [6, 7, 8]) {
      await pause(100);
      streams[0]?.stream.send({ header: { revision }, changes: { updated: [instance(`i${revision}`, revision)] } });
    }
    streams[0]?.stream.send(draining(9));
    await until('the drain is acknowledged', () => received.includes('0: 9'));
    expect(received).toEqual(['0: 5', '0: 9']);
  });

  test('repeats the acknowledgment until the member knows the subscriber', async () => {
    unknown = 2;
    const view = client(5).registry.view('prod', 'compute');
    await view.ready();
    await until('the member knows it', () => received.length === 3);
    expect(received).toEqual(['0: 5', '0: 5', '0: 5']);
  });

  test('acknowledges its revision to the next member without waiting for an event', async () => {
    const view = client(5).registry.view('prod', 'compute');
    await view.ready();
    await until('the first has heard', () => received.length === 1);
    cluster.member(0).kill();
    await until('the next has heard', () => received.length === 2);
    expect(received).toEqual(['0: 5', '1: 5']);
    expect(streams[1]?.request).toMatchObject({ subscriber: streams[0]?.request.subscriber, afterRevision: 5 });
  });

  test('does not wait for an unresponsive member after moving to another one', async () => {
    let asked = 0;
    cluster.member(0).onUnary(acknowledge, () => asked++);
    const view = client(5).registry.view('prod', 'compute');
    await view.ready();
    await until('the first is asked', () => asked === 1);
    streams[0]?.stream.cut();
    await until('the next has heard', () => received.length === 1);
    expect(received).toEqual(['1: 5']);
    streams[1]?.stream.send(draining(6));
    await until('the next has heard more', () => received.includes('1: 6'));
  });

  test('notifies the member when it is closed', async () => {
    const view = client(60_000).registry.view('prod', 'compute', { subscriber: 'me' });
    await view.ready();
    view.close();
    await until('the member has the acknowledgment', () => received.length === 1);
    expect(received).toEqual(['0: leaving']);
    expect(streams[0]?.request.subscriber).toBe('me');
  });

  test('notifies the member when its client is closed', async () => {
    const quorate = client(60_000);
    await quorate.registry.view('prod', 'compute').ready();
    await quorate.close();
    expect(received).toEqual(['0: leaving']);
  });

  test('does not delay closing its client for long', async () => {
    for (const member of cluster.members) member.onUnary(acknowledge, () => {});
    const quorate = client(60_000, 50);
    await quorate.registry.view('prod', 'compute').ready();
    await expect(quorate.close()).resolves.toBeUndefined();
  });

  test('with subscriber: false sends no acknowledgments', async () => {
    const view = client(1).registry.view('prod', 'compute', { subscriber: false });
    await view.ready();
    streams[0]?.stream.send(draining(6));
    await until('the change has arrived', () => view.revision === 6);
    view.close();
    await until('the stream is canceled', () => streams[0]?.stream.cancelled);
    expect(streams[0]?.request.subscriber).toBe('');
    expect(received).toEqual([]);
  });

  test('works with members that do not implement acknowledgments', async () => {
    for (const member of cluster.members) member.onUnary(acknowledge, (_request, call) => call.fail(12, 'unknown'));
    const view = client(1).registry.view('prod', 'compute');
    await view.ready();
    streams[0]?.stream.send(draining(6));
    await until('the change has arrived', () => view.revision === 6);
  });
});

test('each view has a unique subscriber name', async () => {
  const { registry } = client(60_000);
  await Promise.all([registry.view('prod', 'compute').ready(), registry.view('prod', 'compute').ready()]);
  await client(60_000).registry.view('prod', 'compute').ready();
  expect(new Set(streams.map(({ request }) => request.subscriber)).size).toBe(3);
});

test('a watch acknowledges an event when the next one is requested', async () => {
  const events = client(60_000).registry.watch({ namespace: 'prod', subscriber: 'me' });
  await events.next();
  streams[0]?.stream.send(draining(6));
  expect((await events.next()).value).toMatchObject({ revision: 6 });
  expect(received).toEqual([]);
  const next = events.next();
  await until('the member has the acknowledgment', () => received.length === 1);
  expect(received).toEqual(['0: 6']);
  events.close();
  await next;
});

test('a watch acknowledges a draining instance immediately, even with more events queued', async () => {
  const { registry } = client(60_000);
  const events = registry.watch({ namespace: 'prod', subscriber: 'me' });
  await events.next();
  for (const id of ['c', 'd']) {
    const revision = id === 'c' ? 6 : 8;
    streams[0]?.stream.send({ header: { revision }, changes: { updated: [instance(id, revision)] } });
    streams[0]?.stream.send(draining(revision + 1));
  }
  // This response uses the same connection, so the events have arrived once it completes.
  cluster.member(0).onUnary(registryService.getService, (_request, call) => call.respond({}));
  await registry.getService('prod', 'compute');
  let acted = 5;
  for (const revision of [6, 7, 8, 9]) {
    expect((await events.next()).value).toMatchObject({ revision });
    await until(`the member has heard of ${acted}`, () => received.at(-1) === `0: ${acted}`);
    acted = revision;
  }
  const next = events.next();
  await until('the member has heard of the last', () => received.at(-1) === '0: 9');
  events.close();
  await next;
});

test('a watch without a name is not a subscriber', async () => {
  const events = client(1).registry.watch({ namespace: 'prod' });
  await events.next();
  expect(streams[0]?.request.subscriber).toBe('');
  events.close();
});
