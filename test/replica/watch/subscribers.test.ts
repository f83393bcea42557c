import { beforeEach, expect, test } from 'vitest';
import { type Revision, revision } from '../../../src/base/ids.js';
import { limits } from '../../../src/base/limits.js';
import { Subscribers } from '../../../src/replica/watch/subscribers.js';
import type { WatchedServices } from '../../../src/replica/watch/subscriptions.js';

let now: number;
let subscribers: Subscribers;

beforeEach(() => {
  now = 1_000;
  subscribers = new Subscribers(() => now);
});

const web: WatchedServices = { namespace: 'ns', services: ['web'] };

/** Adds a watch that is current up to revision `told` and last delivered a change at `lastChange`. */
function watch(name: string, told: number, lastChange: number, followed = web) {
  const position = { told, lastChange };
  return { position, end: subscribers.add(name, followed, position) };
}

function at(wanted: number, service = 'web', sought: readonly string[] = []) {
  return subscribers.state({ namespace: 'ns', service, revision: revision(wanted) as Revision, sought });
}

const nobody = { subscribers: 0, acknowledged: 0, missing: [], vanished: [], unnamed: 0, found: [] };

test('acknowledging a revision also acknowledges earlier ones', () => {
  watch('a', 9, 7);
  expect(at(7)).toEqual({ ...nobody, subscribers: 1, missing: ['a'] });
  expect(subscribers.acknowledge('a', 6)).toBe(true);
  expect(at(7)).toMatchObject({ acknowledged: 0 });
  expect(subscribers.acknowledge('a', 7)).toBe(true);
  expect(at(7)).toEqual({ ...nobody, subscribers: 1, acknowledged: 1 });
  subscribers.acknowledge('a', 3);
  expect(at(7), 'it never goes back').toMatchObject({ acknowledged: 1 });
});

test('a subscriber need not acknowledge revisions without changes for it', () => {
  const { position } = watch('a', 5, 3);
  subscribers.acknowledge('a', 3);
  expect(at(7), 'not told yet').toMatchObject({ acknowledged: 0 });
  position.told = 7;
  expect(at(7)).toMatchObject({ acknowledged: 1 });
  position.lastChange = 7;
  expect(at(7)).toMatchObject({ acknowledged: 0, missing: ['a'] });
});

test('an acknowledgment does not cover revisions that have not been sent yet', () => {
  const { position } = watch('a', 5, 5);
  subscribers.acknowledge('a', 100);
  expect(at(7)).toMatchObject({ acknowledged: 0, missing: ['a'] });
  position.told = 7;
  expect(at(7)).toMatchObject({ acknowledged: 1 });
});

test('counts only subscribers whose selection includes the service', () => {
  watch('a', 9, 9);
  watch('b', 9, 9, { namespace: 'ns', services: ['db', 'web'] });
  watch('all', 9, 9, { namespace: 'ns', services: [] });
  watch('elsewhere', 9, 9, { namespace: 'other', services: [] });
  expect(at(9).missing).toEqual(['a', 'b', 'all']);
  expect(at(9, 'db').missing).toEqual(['b', 'all']);
});

test('a subscriber with two watches of a service must be current on both', () => {
  watch('a', 9, 9);
  const second = watch('a', 4, 4, { namespace: 'ns', services: [] });
  subscribers.acknowledge('a', 4);
  expect(at(5)).toMatchObject({ subscribers: 1, acknowledged: 0, missing: ['a'] });
  subscribers.acknowledge('a', 5);
  second.end();
  expect(at(5)).toEqual({ ...nobody, subscribers: 1, acknowledged: 1 });
});

test('lists a subscriber that disconnected before acknowledging, for a grace period', () => {
  const first = watch('a', 9, 9);
  watch('b', 9, 9).end();
  subscribers.acknowledge('a', 9);
  first.end();
  expect(at(9)).toEqual({ ...nobody, vanished: ['b'] });
  expect(at(10).vanished).toEqual(['a', 'b']);
  expect(subscribers.acknowledge('b', 9), 'no watch of it is served here').toBe(false);
  watch('a', 9, 9);
  expect(at(10)).toEqual({ ...nobody, subscribers: 1, missing: ['a'], vanished: ['b'] });
  now += limits.subscriberReturnMs;
  expect(at(10)).toEqual({ ...nobody, subscribers: 1, missing: ['a'] });
});

test('ignores progress after a watch has ended', () => {
  const { position, end } = watch('a', 5, 5);
  subscribers.acknowledge('a', 5);
  end();
  position.told = 9;
  expect(at(9).vanished).toEqual(['a']);
});

test('does not wait for a subscriber that left, even if its watch ends later', () => {
  const { end } = watch('a', 9, 9);
  expect(subscribers.leave('a')).toBe(true);
  expect(at(9)).toEqual(nobody);
  end();
  expect(at(9)).toEqual(nobody);
  expect(subscribers.leave('a')).toBe(false);
});

test('finds requested subscribers only if they are connected to this member', () => {
  watch('a', 9, 9);
  watch('b', 9, 9).end();
  expect(at(9, 'web', ['a', 'b', 'c']).found).toEqual(['a']);
});

test('limits the listed names but not the counts', () => {
  const count = limits.drainSubscribersListed + 50;
  const ends = Array.from({ length: count }, (_, i) => watch(`s${i}`, 9, 9).end);
  expect(at(9)).toMatchObject({ subscribers: count, acknowledged: 0 });
  expect(at(9).missing).toHaveLength(limits.drainSubscribersListed);
  for (const end of ends) end();
  expect(at(9).vanished).toHaveLength(limits.drainSubscribersListed);
  expect(at(9).unnamed).toBe(50);
});
