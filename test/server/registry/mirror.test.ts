import { setImmediate as nextTurn } from 'node:timers/promises';
import { expect, it, vi } from 'vitest';
import type { Key } from '../../../src/base/ids.js';
import type { Command } from '../../../src/core/machine/commands/all.js';
import { instanceFromVersion } from '../../../src/core/model/instance.js';
import type { KeyVersion } from '../../../src/core/model/key-version.js';
import { InstanceMirror, type InstanceSubscriber } from '../../../src/server/registry/mirror.js';
import { putService } from '../../core/machine/builders.js';
import { FakeReplica } from '../../support/fake-replica.js';
import { deregister, register } from '../../support/registered.js';
import { until } from '../../support/until.js';

/** A subscriber that records the instances it receives. */
class Follower implements InstanceSubscriber {
  readonly task = 'dns';
  readonly zones = new Map<Key, string>();
  notifications = 0;
  complete = 0;
  onInstance(version: Parameters<InstanceSubscriber['onInstance']>[0]): void {
    this.notifications++;
    this.zones.set(version.key, instanceFromVersion(version).zone);
  }
  onGone(key: Key): void {
    this.zones.delete(key);
  }
  onComplete(): void {
    this.complete++;
  }
  get seen(): string[] {
    return [...this.zones].map(([key, zone]) => `${key.split('/').at(-1)}:${zone}`).sort();
  }
}

async function turns(): Promise<void> {
  for (let i = 0; i < 20; i++) await nextTurn();
}

it('sends every subscriber the full state and then each change', async () => {
  const replica = new FakeReplica();
  const mirror = new InstanceMirror(replica);
  for (let i = 0; i < 500; i++) register(replica, { id: `i${i}`, zone: 'a' });
  const [early, late] = [new Follower(), new Follower()];
  mirror.subscribe(early);
  register(replica, { id: 'i0', zone: 'b' });
  await turns();
  deregister(replica, 'i1');
  mirror.subscribe(late);
  deregister(replica, 'i2');
  await turns();
  expect(early.zones.size).toBe(498);
  expect(early.seen[0]).toBe('i0:b');
  expect(late.seen).toEqual(early.seen);
  expect([early.complete, late.complete]).toEqual([1, 1]);
  expect(replica.hub.size).toBe(0);
});

it('detects removals that happened while changes were missed', async () => {
  const replica = new FakeReplica();
  const mirror = new InstanceMirror(replica);
  for (const id of ['a', 'b']) register(replica, { id });
  const follower = new Follower();
  mirror.subscribe(follower);
  await turns();
  // As after a Raft snapshot, the watch learns only that it has missed changes.
  const { hub } = replica;
  const publish = hub.publish.bind(hub);
  hub.publish = () => {};
  deregister(replica, 'a');
  register(replica, { id: 'c' });
  hub.publish = publish;
  mirror.onCompacted();
  await turns();
  expect(follower.seen).toEqual(['b:', 'c:']);
});

it('stops watching when it has no subscribers', async () => {
  const replica = new FakeReplica();
  const mirror = new InstanceMirror(replica);
  const follower = new Follower();
  const end = mirror.subscribe(follower);
  await turns();
  end();
  register(replica);
  await turns();
  expect(follower.notifications).toBe(0);
});

it('withdraws a record from the subscriber that throws on it, and offers it again', async () => {
  const replica = new FakeReplica();
  const mirror = new InstanceMirror(replica);
  const [picky, other] = [new Follower(), new Follower()];
  const onInstance = picky.onInstance.bind(picky);
  let badZone = 'bad';
  picky.onInstance = (version) => {
    if (instanceFromVersion(version).zone === badZone) throw new TypeError('a bug');
    onInstance(version);
  };
  register(replica, { id: 'stored', zone: 'bad' });
  register(replica, { id: 'changed', zone: 'a' });
  for (const follower of [picky, other]) mirror.subscribe(follower);
  await turns();
  register(replica, { id: 'changed', zone: 'bad' });
  register(replica, { id: 'later', zone: 'a' });
  await until('the mirror has caught up', () => mirror.revisionOf(other) === replica.machine.revision);
  expect([picky.seen, picky.complete]).toEqual([['later:a'], 1]);
  expect(other.seen).toEqual(['changed:bad', 'later:a', 'stored:bad']);
  expect(replica.caught.map(({ subject }) => subject)).toEqual([
    '/quorate/registry/prod/compute/stored',
    '/quorate/registry/prod/compute/changed',
  ]);

  deregister(replica, 'stored');
  badZone = '';
  await until('alarm cleared', () => replica.alarms.length === 0);
  expect(picky.seen).toEqual(['changed:bad', 'later:a']);
});

it('reports the deletion of settings, also if it has missed the change', async () => {
  const replica = new FakeReplica();
  const mirror = new InstanceMirror(replica);
  for (const namespace of ['a', 'b', 'c']) replica.apply({ ...putService({}), namespace } as Command);
  const configured = new Set<string>();
  const onSettings = ({ key, deleted }: KeyVersion) => void configured[deleted ? 'delete' : 'add'](key);
  mirror.subscribe(Object.assign(new Follower(), { onSettings }));
  await turns();
  const remove = (namespace: string) =>
    replica.apply({ kind: 'removeNamespace', namespace, documents: [], finish: { directories: [], readAt: 0 } });
  remove('a');
  await turns();
  expect(configured.size).toBe(2);
  vi.spyOn(replica.hub, 'publish').mockImplementationOnce(() => {});
  remove('b');
  mirror.onCompacted();
  await turns();
  expect([...configured]).toEqual(['/quorate/service/c/web']);
});
