/** Consumer watches and consumer lists, on a member with a frozen clock. */
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import { present } from '../../../src/base/assert.js';
import { limits } from '../../../src/base/limits.js';
import { localAdoption } from '../../../src/server/config/adoption.js';
import { localRanks, localWatches } from '../../../src/server/releases/consumer-list.js';
import { mergeWatches } from '../../../src/server/releases/merge-watches.js';
import { rankOf } from '../../../src/server/releases/rank.js';
import { ReportRequest, type ReportRequestIn, type WatchConfigRequestIn } from '../../../src/wire/proto/gen/quorate.js';
import { compact, failures, freezeClock, openConfig, turns } from '../../protocols/quorate/watch-fixture.js';
import { FakeReplica } from '../../support/fake-replica.js';
import { east, zoneReleases } from './zone-releases.js';

let replica: FakeReplica;
const open: { cancel(): void }[] = [];
const { put, release, go } = zoneReleases(() => replica);

beforeEach(() => {
  freezeClock();
  replica = new FakeReplica();
  put({ a: '1', b: '1' });
});

afterEach(() => {
  for (const each of open.splice(0)) each.cancel();
  replica.hub.close();
  vi.useRealTimers();
  expect(failures.splice(0)).toEqual([]);
});

/**
 * Opens a watch that summarizes each message: "a=2@3" is a value with its `since` revision, and "b-@3" is a deletion.
 */
async function watch(zone: string, request: WatchConfigRequestIn = {}) {
  const opened = openConfig(replica, { namespace: 'prod', consumer: { name: zone, zone }, ...request });
  open.push(opened);
  await turns();
  const summaries = () =>
    opened.take().flatMap(({ snapshot, changes, progress }) => {
      const documents = (snapshot ?? changes)?.documents ?? [];
      const texts = documents.map(({ key, value, deleted, since }) => `${key}${deleted ? '-' : `=${value}`}@${since}`);
      return progress ? [] : [...(snapshot?.resync ? ['resync'] : []), ...texts].join(' ');
    });
  return { ...opened, first: summaries(), told: summaries };
}

describe('a watch with consumer attributes', () => {
  it('receives a release in one message when selected, and the stable state in one message on rollback', async () => {
    const [first, second, never] = [await watch('east'), await watch('west'), await watch('north')];
    const id = release({ a: '2', b: null, c: '2' });
    go(id, 'NEXT');
    go(id, 'HOLD');
    go(id, 'BACK');
    expect(first.told()).toEqual(['a=2@3 b-@3 c=2@3', 'a=1@6 b=1@6 c-@6']);
    const live = second.told();
    expect(live).toEqual(['a=2@4 b-@4 c=2@4', 'a=1@6 b=1@6 c-@6']);
    expect(never.told()).toEqual([]);
    expect((await watch('west', { afterRevision: 2 })).first).toEqual(live);
  });

  it('receives each document once when its release is replaced', async () => {
    release({ a: '2', b: '2' });
    const { told } = await watch('east');
    release({ a: '3', c: '3' }, true);
    put({ a: '4' }, true);
    expect(told()).toEqual(['a=3@4 b=1@4 c=3@4', 'a=4@5 c-@5']);
  });

  it('shares encoded messages with watches that see the same change', async () => {
    const both = [await watch('east'), await watch('', { consumer: { name: 'other', zone: 'east' } })];
    release({ a: '2' });
    expect(both[0]?.stream.messages[0]).toBeInstanceOf(Buffer);
    expect(both[0]?.stream.messages[0]).toBe(both[1]?.stream.messages[0]);
  });

  it('converges when changes are conflated', async () => {
    const both = [await watch('east'), await watch('north')];
    for (const { stream } of both) stream.capacity = 1;
    put({ a: '2' });
    put({ a: '3' });
    go(release({ b: '4' }), 'BACK');
    release({ a: '5' });
    vi.advanceTimersByTime(limits.watchSlowMs);
    for (const { stream } of both) stream.drain();
    await turns();
    expect(both.map(({ told }) => told())).toEqual([
      ['a=2@3', 'b=1@6 a=5@7'],
      ['a=2@3', 'a=3@4'],
    ]);
  });

  it('resyncs when it resumes into a release that it does not hold, or from a compacted revision', async () => {
    const id = release({ a: '2' });
    const holder = { consumer: { name: 'moved', zone: 'north', holds: [id] }, afterRevision: id };
    expect((await watch('east', { afterRevision: id })).first).toEqual(['resync a=2@3 b=1@2']);
    expect((await watch('', holder)).first).toEqual([]);
    put({ b: '2' });
    compact(replica);
    expect((await watch('', holder)).first).toEqual(['resync a=2@3 b=2@4']);
  });

  it('selects several keys, including keys that exist only in a release', async () => {
    release({ '0': '2', aa: '2', 'a/1': '2', z: '2' });
    const { first, told } = await watch('east', { keys: ['z', 'b', 'a', 'aa', '0', 'b'] });
    put({ a: '3', b: '3', 'b/1': '3' });
    expect([...first, ...told()]).toEqual(['0=2@3 a=1@2 aa=2@3 b=1@2 z=2@3', 'a=3@4 b=3@4']);
  });

  const many = (count: number) => Array.from({ length: count }, (_, n) => `k${n}`);
  it.each<[string, WatchConfigRequestIn]>([
    ['consumer must have a name, or a service and an instance', { consumer: { zone: 'east' } }],
    ['consumer.service "web" must have the form namespace/service', { consumer: { service: 'web', instance: 'w1' } }],
    ['has 33 entries, but the limit is 32', { consumer: { labels: Object.fromEntries(many(33).entries()) } }],
    ['has 4098 bytes, but the limit is 4096', { consumer: { name: 'n', labels: { a: 'ü'.repeat(2048) } } }],
    ['keys has 129 entries, but the limit is 128', { keys: many(129) }],
    ['keys cannot be combined with key or prefix', { keys: ['a'], prefix: 'a' }],
    ['subscriber "" must be 1 to 128', { reports: true }],
  ])('is rejected: %s', async (sentence, request) => {
    await expect(watch('east', request)).rejects.toThrow(sentence);
  });
});

describe('the consumer list', () => {
  const reporting = (zone: string, subscriber = zone) => watch(zone, { subscriber, reports: true });
  const report = (fields: ReportRequestIn, user?: string) =>
    replica.subscribers.all.report(fields.subscriber ?? '', user, {
      ...ReportRequest.decode(ReportRequest.encode(fields)),
      outcomes: undefined,
    });
  const followers = (id: number) =>
    mergeWatches(localWatches(replica.subscribers.all, present(replica.machine.releases.get('prod', id), 'it is kept')))
      .followers;

  it('ranks each eligible consumer of a document once', async () => {
    await Promise.all([watch('east'), watch('east'), watch('west'), watch('', { consumer: null })]);
    await watch('', { key: 'b', consumer: { name: 'other', zone: 'east' } });
    // printf 's\0east' | sha256sum
    expect(localRanks(replica.subscribers.all, { namespace: 'prod', keys: ['a'], salt: 's', step: east })).toEqual({
      places: [0xfaf77f1358f8],
    });
    const labelled = {
      name: 'x',
      service: '',
      instance: '',
      zone: '',
      version: '',
      labels: { host: 'east' },
      holds: [],
    };
    expect(['host', 'constructor'].map((by) => rankOf('s', labelled, by))).toEqual([0xfaf77f1358f8, undefined]);
  });

  it('distinguishes a reconnect and a clean shutdown from a crash', async () => {
    const all = await Promise.all(['east', 'mover', 'leaver'].map((zone) => reporting(zone)));
    const id = release({ a: '2' });
    for (const each of all) each.cancel();
    expect(report({ subscriber: 'mover' })).toBe(false);
    report({ subscriber: 'leaver', leaving: true });
    await reporting('mover');
    vi.advanceTimersByTime(500);
    const mover = { name: 'mover', has: false, live: true, brokenMs: undefined };
    expect(followers(id)).toMatchObject([mover, { name: 'east', has: true, live: false, brokenMs: 500 }]);
    await reporting('east', 'next-process');
    expect(followers(id)).toMatchObject([mover, { name: 'east', live: true, brokenMs: 500 }]);
    expect(followers(release({ b: '2' }))).toMatchObject([mover, { name: 'east', brokenMs: undefined }]);
  });

  it('attributes a crash just after a suspension to the release, and a later one to the stable version', async () => {
    const running = present(replica.machine.releases.get('prod', release({ a: '2' })), 'it is open');
    const movedAt = put({ b: '2' });
    const undo = { changedAt: movedAt, suspendedAt: movedAt, withdrawn: [] };
    await reporting('east', 'parent');
    const crashAfter = async (ms: number, subscriber: string) => {
      const child = await reporting('east', subscriber);
      put({ b: subscriber });
      child.cancel();
      const suspended = { ...running, undo, movedAt, movedAtMs: Date.now() - ms };
      return mergeWatches(localWatches(replica.subscribers.all, suspended)).followers;
    };
    expect(await crashAfter(1_000, 'first')).toMatchObject([{ isWithheld: true, live: true, brokenMs: undefined }]);
    expect(await crashAfter(limits.incidents.attributionMs, 'second')).toMatchObject([{ brokenMs: 0 }]);
  });

  it('attributes only later rejections and errors to a release, and expires old call counts', async () => {
    await reporting('east');
    const subscriber = 'east';
    const heldBack = [{ key: 'a', reason: 'no' }];
    report({ subscriber, revision: 2, heldBack });
    const id = release({ a: '2' });
    expect(followers(id)).toMatchObject([{ has: true, refusal: undefined }]);
    report({ subscriber, revision: id, calls: 50, errors: 50 });
    vi.advanceTimersByTime(limits.reportEveryMs);
    report({ subscriber, revision: id, calls: 30, errors: 2, heldBack });
    expect(report({ subscriber, revision: id, calls: 9 }, 'another user')).toBe(false);
    expect(followers(id)).toMatchObject([{ calls: 30, errors: 2, refusal: 'no' }]);
    vi.advanceTimersByTime(limits.reportedCallsMs);
    expect(followers(id)).toMatchObject([{ calls: 0, errors: 0 }]);
  });

  it('reports the versions of a document whose last change is compacted', async () => {
    await Promise.all([watch('east'), watch('west')]);
    const revision = release({ a: '2' });
    put({ b: '2' });
    compact(replica);
    const { versions } = localAdoption(replica, { documents: [{ namespace: 'prod', key: 'a' }], revision });
    expect(versions).toEqual([
      { version: 2, consumers: 1 },
      { version: 1, consumers: 1 },
    ]);
  });
});
