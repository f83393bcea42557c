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

/** Three members whose messages arrive at once, or not at all. */
class Trio {
  now = 0;
  msPerReading = 0;
  members = ids.map((id) => ({ id }));
  readonly subscribers = ids.map(() => new Subscribers(() => this.now));
  readonly drains: Drains[];
  readonly dead = new Set<MemberId>();
  /** Takes messages but answers none. */
  readonly mute = new Set<MemberId>();

  constructor() {
    this.drains = ids.map((_id, i) => this.drainsOf(i, false));
  }

  drainsOf(i: number, livedBefore: boolean): Drains {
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
      livedBefore,
    );
  }

  of(i: number): Subscribers {
    return this.subscribers[i] as Subscribers;
  }

  /** A watch that was told of revision 9. */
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
    if (!message.answer && this.mute.has(message.to)) return;
    this.drains[ids.indexOf(message.to)]?.onMessage(message);
  }
}

/** Its members are those of the trio at every moment. */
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

test('without subscribers nobody waits', () => {
  expect(trio.wait().known).toEqual({ subscribers: 0, acknowledged: 0, missing: [], silent: [] });
});

test('subscribers of all members are waited for', () => {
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

test('when the time is up the answer names who has not acknowledged, and who has not answered', () => {
  trio.watch(0, 'a');
  trio.watch(1, 'b');
  trio.mute.add(3 as MemberId);
  const result = trio.wait(500);
  trio.pass(475);
  expect(result.known).toBeUndefined();
  trio.pass(25);
  expect(result.known).toEqual({ subscribers: 2, acknowledged: 0, missing: ['a', 'b'], silent: [3] });
});

test('a subscriber that moves to another member is waited for all the time', () => {
  const end = trio.watch(1, 'a');
  const result = trio.wait();
  trio.pass(100);
  end();
  trio.pass(limits.subscriberReturnMs / 2);
  expect(result.known, 'on its way').toBeUndefined();
  trio.watch(2, 'a');
  trio.pass(limits.subscriberReturnMs * 2);
  expect(result.known, 'arrived').toBeUndefined();
  trio.of(2).acknowledge('a', 9);
  trio.pass(100);
  expect(result.known).toMatchObject({ subscribers: 1, acknowledged: 1 });
});

test('one that is found elsewhere with its acknowledgement need not be waited for', () => {
  trio.watch(1, 'a')();
  trio.watch(0, 'a');
  trio.of(0).acknowledge('a', 9);
  const result = trio.wait();
  trio.pass(100);
  expect(result.known).toMatchObject({ subscribers: 1, acknowledged: 1 });
});

test('one that does not come back is waited for only so long', () => {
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
])('a dead member is waited for while its clients may be on their way (refused: %s)', (refused, ms) => {
  trio.watch(2, 'a');
  const result = trio.wait();
  trio.pass(100);
  trio.die(3 as MemberId, refused);
  trio.pass(ms - 100);
  expect(result.known).toBeUndefined();
  trio.pass(200);
  expect(result.known).toEqual({ subscribers: 0, acknowledged: 0, missing: [], silent: [3] });
});

test('a member that comes back is asked again', () => {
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

test('a member that comes back at once has forgotten its subscribers: they are waited for until they are somewhere', () => {
  trio.watch(2, 'a');
  trio.die(3 as MemberId, true);
  trio.pass(500);
  trio.dead.clear();
  trio.subscribers[2] = new Subscribers(() => trio.now);
  trio.drains[2] = trio.drainsOf(2, true);
  const result = trio.wait();
  trio.pass(500);
  expect(result.known, 'on its way').toBeUndefined();
  trio.watch(1, 'a');
  trio.pass(limits.subscriberReturnMs * 2);
  expect(result.known, 'arrived').toBeUndefined();
  trio.of(1).acknowledge('a', 9);
  trio.pass(100);
  expect(result.known).toEqual({ subscribers: 1, acknowledged: 1, missing: [], silent: [] });
});

test('neither does a member that has just started know of its own', () => {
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

test('when more vanish than are named, those without a name are waited for as well', () => {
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

test('clients of a member that was removed are waited for until they are somewhere', () => {
  trio.watch(2, 'a');
  trio.pass(100);
  trio.members = trio.members.slice(0, 2);
  trio.die(3 as MemberId, true);
  const result = trio.wait();
  trio.pass(500);
  expect(result.known, 'on its way').toBeUndefined();
  trio.watch(1, 'a');
  trio.pass(limits.subscriberReturnMs * 2);
  expect(result.known, 'arrived').toBeUndefined();
  trio.of(1).acknowledge('a', 9);
  trio.pass(100);
  expect(result.known).toEqual({ subscribers: 1, acknowledged: 1, missing: [], silent: [] });
});

test.each([true, false])(
  'a member that was cut off before it was removed may serve on: it is waited for as if it were one (the loss was noticed: %s)',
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

test('a member that hears of its removal leaves its clients to the others', () => {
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

test('that a member was dead once says nothing of it when it is back', () => {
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

test('what a member said long ago does not count: somebody may have come to it since', () => {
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

test('who no longer waits hears nothing; who waits when the member stops is told', () => {
  trio.watch(0, 'a');
  const [gone, waits] = [trio.wait(), trio.wait()];
  gone.cancel();
  trio.drains[0]?.failAll(new QuorateError('MEMBER_STOPPING', 'stops'));
  expect(gone.error).toBeUndefined();
  expect(waits.error?.reason).toBe('MEMBER_STOPPING');
});

test('a member that has restarted and answers is never reported as silent, however the clock moves between two readings', () => {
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
