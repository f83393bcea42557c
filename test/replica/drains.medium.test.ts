import { beforeEach, expect, test } from 'vitest';
import { QuorateError } from '../../src/base/errors.js';
import { type MemberId, revision } from '../../src/base/ids.js';
import { limits } from '../../src/base/limits.js';
import { Drains, type DrainsHost } from '../../src/replica/drains.js';
import type { SubscribersMessage } from '../../src/replica/transport/transport.js';
import type { SubscriberProgress } from '../../src/replica/types.js';
import { Subscribers } from '../../src/replica/watch/subscribers.js';

const ids = [1, 2, 3] as MemberId[];
const web = { namespace: 'ns', services: ['web'] };
const query = { namespace: 'ns', service: 'web', revision: revision(9) };

/** Three members whose messages are either delivered immediately or lost. */
class Trio {
  now = 0;
  msPerReading = 0;
  members = ids.map((id) => ({ id }));
  readonly subscribers = ids.map(() => new Subscribers(() => this.now));
  readonly drains: Drains[];
  readonly dead = new Set<MemberId>();
  /** Members that receive queries but never respond. */
  readonly mute = new Set<MemberId>();
  messages = 0;

  constructor() {
    this.drains = ids.map((_id, i) => this.drainsOf(i, false));
  }

  drainsOf(i: number, restarted: boolean): Drains {
    return new Drains(
      hostOf(this, i),
      {
        isConnected: (peer) => !this.dead.has(peer),
        send: (message) => this.carry(message as SubscribersMessage),
      },
      () => {
        this.now += this.msPerReading;
        return this.now;
      },
      restarted,
    );
  }

  of(i: number): Subscribers {
    return this.subscribers[i] as Subscribers;
  }

  /** Adds a watch that has been sent revision 9, and returns a function that ends it. */
  watch(i: number, name: string): () => void {
    return this.of(i).add(name, web, { told: 9, lastChange: 9 });
  }

  die(id: MemberId, refused: boolean): void {
    this.dead.add(id);
    for (const drains of this.drains) drains.onDisconnected(id, refused);
  }

  pass(ms: number): void {
    for (let i = 0; i < ms; i += 25) {
      this.now += 25;
      for (const drains of this.drains) drains.tick();
    }
  }

  wait(deadline = 60_000): { known: SubscriberProgress | undefined; error: QuorateError | undefined; cancel(): void } {
    const result = { known: undefined, error: undefined } as ReturnType<Trio['wait']>;
    const waiting = this.drains[0]?.add(query, deadline, (error, known) => Object.assign(result, { error, known }));
    return Object.assign(result, { cancel: () => waiting?.cancel() });
  }

  private carry(message: SubscribersMessage): void {
    if (this.dead.has(message.to) || this.dead.has(message.from)) return;
    if (!message.isResponse && this.mute.has(message.to)) return;
    this.messages++;
    this.drains[ids.indexOf(message.to)]?.onMessage(message);
  }
}

/** Returns a host that always reflects the current member list. */
function hostOf(trio: Trio, i: number): DrainsHost {
  return {
    memberId: ids[i] as MemberId,
    subscribers: trio.of(i),
    get members() {
      return trio.members;
    },
  };
}

let trio: Trio;

beforeEach(() => {
  trio = new Trio();
});

test('a drain completes immediately without subscribers', () => {
  expect(trio.wait().known).toEqual({ subscribers: 0, acknowledged: 0, missing: [], silent: [] });
});

test('waits for the subscribers of all members', () => {
  trio.watch(0, 'a');
  trio.watch(1, 'b');
  trio.watch(2, 'c');
  const result = trio.wait();
  trio.pass(1_000);
  expect(result.known).toBeUndefined();
  trio.of(0).acknowledge('a', 9);
  trio.of(2).acknowledge('c', 12);
  trio.pass(1_000);
  expect(result.known).toBeUndefined();
  trio.of(1).acknowledge('b', 9);
  trio.pass(100);
  expect(result.known).toEqual({ subscribers: 3, acknowledged: 3, missing: [], silent: [] });
});

test('on timeout, lists the missing subscribers and the unresponsive members', () => {
  trio.watch(0, 'a');
  trio.watch(1, 'b');
  trio.mute.add(3 as MemberId);
  const result = trio.wait(500);
  trio.pass(475);
  expect(result.known).toBeUndefined();
  trio.pass(25);
  expect(result.known).toEqual({ subscribers: 2, acknowledged: 0, missing: ['a', 'b'], silent: [3] });
});

test('keeps waiting for a subscriber that moves to another member', () => {
  const end = trio.watch(1, 'a');
  const result = trio.wait();
  trio.pass(100);
  end();
  trio.pass(limits.subscriberReturnMs / 2);
  expect(result.known, 'reconnecting').toBeUndefined();
  trio.watch(2, 'a');
  trio.pass(limits.subscriberReturnMs * 2);
  expect(result.known, 'arrived').toBeUndefined();
  trio.of(2).acknowledge('a', 9);
  trio.pass(100);
  expect(result.known).toMatchObject({ subscribers: 1, acknowledged: 1 });
});

test('does not wait for a subscriber that has acknowledged on another member', () => {
  trio.watch(1, 'a')();
  trio.watch(0, 'a');
  trio.of(0).acknowledge('a', 9);
  const result = trio.wait();
  trio.pass(100);
  expect(result.known).toMatchObject({ subscribers: 1, acknowledged: 1 });
});

test('stops waiting for a disconnected subscriber after the grace period', () => {
  trio.watch(1, 'a')();
  const result = trio.wait();
  trio.pass(limits.subscriberReturnMs - 100);
  expect(result.known).toBeUndefined();
  trio.pass(200);
  expect(result.known).toEqual({ subscribers: 0, acknowledged: 0, missing: [], silent: [] });
});

test.each([
  [true, limits.subscriberReturnMs],
  [false, limits.memberUnreachableMs],
])('waits for the clients of a dead member to reconnect (connection refused: %s)', (refused, ms) => {
  trio.watch(2, 'a');
  const result = trio.wait();
  trio.pass(100);
  trio.die(3 as MemberId, refused);
  trio.pass(ms - 100);
  expect(result.known).toBeUndefined();
  trio.pass(200);
  expect(result.known).toEqual({ subscribers: 0, acknowledged: 0, missing: [], silent: [3] });
});

test('queries a member again when it comes back', () => {
  trio.watch(2, 'a');
  trio.die(3 as MemberId, true);
  const result = trio.wait();
  trio.pass(1_000);
  trio.dead.clear();
  trio.pass(limits.subscriberReturnMs * 2);
  expect(result.known).toBeUndefined();
  trio.of(2).acknowledge('a', 9);
  trio.pass(100);
  expect(result.known).toEqual({ subscribers: 1, acknowledged: 1, missing: [], silent: [] });
});

test('waits for the subscribers of a quickly restarted member to reconnect', () => {
  trio.watch(2, 'a');
  trio.die(3 as MemberId, true);
  trio.pass(500);
  trio.dead.clear();
  trio.subscribers[2] = new Subscribers(() => trio.now);
  trio.drains[2] = trio.drainsOf(2, true);
  const result = trio.wait();
  trio.pass(500);
  expect(result.known, 'reconnecting').toBeUndefined();
  trio.watch(1, 'a');
  trio.pass(limits.subscriberReturnMs * 2);
  expect(result.known, 'arrived').toBeUndefined();
  trio.of(1).acknowledge('a', 9);
  trio.pass(100);
  expect(result.known).toEqual({ subscribers: 1, acknowledged: 1, missing: [], silent: [] });
});

test('a member that just restarted waits for its own subscribers to reconnect', () => {
  trio.drains[0] = trio.drainsOf(0, true);
  const [patient, hasty] = [trio.wait(), trio.wait(1_000)];
  trio.pass(1_000);
  expect(hasty.known, 'it does not claim to know').toEqual({
    subscribers: 0,
    acknowledged: 0,
    missing: [],
    silent: [1],
  });
  trio.pass(limits.subscriberReturnMs - 1_100);
  expect(patient.known).toBeUndefined();
  trio.pass(200);
  expect(patient.known).toEqual({ subscribers: 0, acknowledged: 0, missing: [], silent: [] });
});

test('waits for disconnected subscribers beyond the listing limit', () => {
  const count = limits.drainSubscribersListed + 1;
  const ends = Array.from({ length: count }, (_, i) => trio.watch(1, `s${i}`));
  for (const end of ends) end();
  for (let i = 0; i < count - 1; i++) {
    trio.watch(2, `s${i}`);
    trio.of(2).acknowledge(`s${i}`, 9);
  }
  const result = trio.wait();
  trio.pass(1_000);
  expect(result.known).toBeUndefined();
  trio.pass(limits.subscriberReturnMs);
  expect(result.known).toEqual({ subscribers: count - 1, acknowledged: count - 1, missing: [], silent: [] });
});

test('waits for the clients of a removed member to reconnect', () => {
  trio.watch(2, 'a');
  trio.pass(100);
  trio.members = trio.members.slice(0, 2);
  trio.die(3 as MemberId, true);
  const result = trio.wait();
  trio.pass(500);
  expect(result.known, 'reconnecting').toBeUndefined();
  trio.watch(1, 'a');
  trio.pass(limits.subscriberReturnMs * 2);
  expect(result.known, 'arrived').toBeUndefined();
  trio.of(1).acknowledge('a', 9);
  trio.pass(100);
  expect(result.known).toEqual({ subscribers: 1, acknowledged: 1, missing: [], silent: [] });
});

test.each([true, false])(
  'waits for a member that was partitioned before its removal, because it may still be serving (disconnect noticed: %s)',
  (noticed) => {
    trio.watch(2, 'a');
    if (noticed) trio.die(3 as MemberId, false);
    else trio.dead.add(3 as MemberId);
    trio.pass(1_000);
    trio.members = trio.members.slice(0, 2);
    const [hasty, patient] = [trio.wait(8_000), trio.wait()];
    trio.pass(limits.subscriberReturnMs * 2);
    expect(hasty.known).toMatchObject({ silent: [3] });
    trio.pass(limits.memberUnreachableMs - limits.subscriberReturnMs * 2 - 100);
    expect(patient.known).toBeUndefined();
    trio.pass(200);
    expect(patient.known).toEqual({ subscribers: 0, acknowledged: 0, missing: [], silent: [] });
  },
);

test('waits only for the grace period once a removed member has shut down', () => {
  trio.watch(2, 'a');
  trio.dead.add(3 as MemberId);
  trio.members = trio.members.slice(0, 2);
  const result = trio.wait();
  trio.pass(1_000);
  trio.die(3 as MemberId, true);
  trio.pass(limits.subscriberReturnMs - 100);
  expect(result.known).toBeUndefined();
  trio.pass(200);
  expect(result.known).toEqual({ subscribers: 0, acknowledged: 0, missing: [], silent: [] });
});

test('ignores an earlier outage of a member that has reconnected', () => {
  trio.die(3 as MemberId, true);
  trio.pass(limits.memberUnreachableMs);
  trio.dead.clear();
  for (const drains of trio.drains) drains.onConnected(3 as MemberId);
  trio.watch(2, 'a');
  trio.dead.add(3 as MemberId);
  trio.members = trio.members.slice(0, 2);
  const result = trio.wait();
  trio.pass(limits.memberUnreachableMs - 100);
  expect(result.known).toBeUndefined();
  trio.pass(200);
  expect(result.known).toEqual({ subscribers: 0, acknowledged: 0, missing: [], silent: [] });
});

test('ignores a stale response, because a subscriber may have moved to that member since', () => {
  const end = trio.watch(1, 'a');
  const result = trio.wait(20_000);
  trio.pass(100);
  trio.mute.add(3 as MemberId);
  end();
  trio.watch(2, 'a');
  trio.pass(limits.subscriberReturnMs * 3);
  expect(result.known).toBeUndefined();
  trio.pass(20_000);
  expect(result.known).toMatchObject({ silent: [3] });
});

test('fails pending drains on shutdown, but does not call back canceled ones', () => {
  trio.watch(0, 'a');
  const [gone, waits] = [trio.wait(), trio.wait()];
  gone.cancel();
  trio.drains[0]?.failAll(new QuorateError('MEMBER_STOPPING', 'stops'));
  expect(gone.error).toBeUndefined();
  expect(waits.error?.reason).toBe('MEMBER_STOPPING');
});

test('never reports a restarted, responsive member as silent, even if the clock advances between readings', () => {
  for (let start = 1; start <= 40; start++) {
    trio = new Trio();
    trio.die(3 as MemberId, true);
    trio.dead.clear();
    trio.now = limits.subscriberReturnMs - start;
    trio.msPerReading = 1;
    const result = trio.wait();
    trio.pass(200);
    expect(result.known?.silent, `${start} ms before the end of the wait`).toEqual([]);
  }
});

test('members report changes at their next tick, and are otherwise only asked to renew their reports', () => {
  trio.watch(1, 'b');
  const result = trio.wait();
  trio.messages = 0;
  trio.pass(10 * limits.drainRenewMs + 100);
  // A query and a response for each of two peers.
  expect(trio.messages).toBe(10 * 4);
  trio.of(1).acknowledge('b', 9);
  trio.pass(25);
  expect(result.known).toEqual({ subscribers: 1, acknowledged: 1, missing: [], silent: [] });
});

test('members report a watch that becomes current without an acknowledgment', () => {
  const position = { told: 8, lastChange: 0 };
  trio.of(1).add('b', web, position);
  const result = trio.wait();
  trio.pass(100);
  position.told = 9;
  trio.pass(limits.drainPollMs);
  expect(result.known).toMatchObject({ subscribers: 1, acknowledged: 1 });
});

test('members stop reporting to a drain that was canceled, or whose member reconnected', () => {
  trio.watch(1, 'b');
  trio.wait().cancel();
  trio.pass(limits.drainResponseMs);
  trio.wait().cancel();
  trio.drains[1]?.onConnected(1 as MemberId);
  trio.messages = 0;
  trio.of(1).acknowledge('b', 9);
  trio.pass(100);
  expect(trio.messages).toBe(0);
});
