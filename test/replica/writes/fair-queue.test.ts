import { describe, expect, it } from 'vitest';
import type { QuorateError } from '../../../src/base/errors.js';
import type { Principal } from '../../../src/base/ids.js';
import { CommandQueue, PendingWrite } from '../../../src/replica/writes/command-queue.js';
import { FairQueue, type QueueBounds } from '../../../src/replica/writes/fair-queue.js';

const bounds: QueueBounds = {
  pendingCommands: 1_000,
  pendingBytes: 1e6,
  queueCommands: 1_000,
  queueBytes: 2e6,
  slowWaitMs: 100,
  slowGraceMs: 50,
};

/** A FairQueue wrapper whose commands contain their queue name and number. */
class Queue {
  readonly queue: FairQueue;
  readonly errors: QuorateError[] = [];
  private readonly numbers = new Map<CommandQueue, number>();
  private readonly keeper = {
    forget: (pending: PendingWrite) => this.queue.remove(pending, pending.queue as CommandQueue),
  };

  constructor(changed: Partial<QueueBounds> = {}) {
    this.queue = new FairQueue({ ...bounds, ...changed });
  }

  add(queue: CommandQueue, { count = 1, size = 0, at = 0, name = '' } = {}): PendingWrite[] {
    const added: PendingWrite[] = [];
    for (let i = 0; i < count; i++) {
      const number = (this.numbers.get(queue) ?? 0) + 1;
      const text = Buffer.from(`${name}${number}`.padEnd(size));
      const rejection = this.queue.checkAdmission(queue, text.length);
      if (rejection) {
        this.errors.push(rejection);
        continue;
      }
      this.numbers.set(queue, number);
      const done = (error: QuorateError | undefined): void => void (error && this.errors.push(error));
      const pending = new PendingWrite(this.keeper, text, 1e9, at, done, queue);
      this.queue.push(queue, pending);
      added.push(pending);
    }
    return added;
  }

  take(count: number, now = 0): string {
    const taken: string[] = [];
    for (let i = 0; i < count; i++) {
      const pending = this.queue.shift(now, 0);
      if (pending) taken.push(Buffer.from(pending.bytes).toString().trim());
    }
    return taken.join(' ');
  }
}

describe('FairQueue', () => {
  it('is first in, first out for one connection', () => {
    const queue = new Queue();
    queue.add(new CommandQueue(), { count: 7 });
    expect(queue.take(99)).toBe('1 2 3 4 5 6 7');
    expect(queue.take(1)).toBe('');
    expect([queue.queue.size, queue.queue.bytes]).toEqual([0, 0]);
  });

  it('schedules connections by command cost (RFC 8290, deficit round robin)', () => {
    const queue = new Queue();
    queue.add(new CommandQueue(), { name: 'a', count: 9 });
    queue.add(new CommandQueue(), { name: 'b', count: 3, size: 4_000 });
    queue.add(new CommandQueue(), { name: 'c', count: 9 });
    expect(queue.take(99)).toBe('a1 a2 a3 a4 b1 c1 c2 c3 c4 a5 a6 a7 a8 b2 c5 c6 c7 c8 a9 b3 c9');
  });

  it('prioritizes a previously idle connection over backlogged ones, but not repeatedly', () => {
    const queue = new Queue();
    const quiet = new CommandQueue();
    queue.add(new CommandQueue(), { name: 'greedy', count: 20 });
    expect(queue.take(5)).toBe('greedy1 greedy2 greedy3 greedy4 greedy5');
    queue.add(quiet, { name: 'quiet' });
    expect(queue.take(3)).toBe('quiet1 greedy6 greedy7');
    queue.add(quiet, { name: 'quiet' });
    expect(queue.take(4)).toBe('greedy8 quiet2 greedy9 greedy10');
  });

  it('serves urgent commands first and never rejects them', () => {
    const queue = new Queue({ pendingCommands: 3 });
    const urgent = new CommandQueue(true);
    queue.add(new CommandQueue(), { name: 'a', count: 5 });
    queue.add(urgent, { name: 'urgent', count: 2 });
    expect(queue.errors).toHaveLength(2);
    expect(queue.take(3)).toBe('urgent1 urgent2 a1');
  });

  it('enforces the per-connection limits on commands and bytes', () => {
    const queue = new Queue({ queueCommands: 3, queueBytes: 10_000 });
    const [few, large] = [new CommandQueue(), new CommandQueue()];
    queue.add(few, { count: 4 });
    queue.add(large, { count: 3, size: 4_500 });
    expect(queue.errors).toMatchObject([{ reason: 'OVERLOADED' }, { reason: 'OVERLOADED' }, { reason: 'OVERLOADED' }]);
    expect(queue.queue.shedCalls).toMatchObject({ connection: 3, member: 0 });
    // An empty queue accepts one command of any size, which could otherwise never be written.
    queue.add(new CommandQueue(), { size: 20_000 });
    expect(queue.errors).toHaveLength(3);
  });

  it('when full, evicts the oldest command of the largest queue to admit other connections', () => {
    const queue = new Queue({ pendingCommands: 10 });
    const [greedy, quiet] = [new CommandQueue(), new CommandQueue()];
    queue.add(greedy, { name: 'g', count: 12 });
    expect(queue.queue.shedCalls).toMatchObject({ member: 2, displaced: 0 });
    queue.add(quiet, { name: 'q', count: 2 });
    expect(queue.queue.shedCalls).toMatchObject({ member: 2, displaced: 2 });
    expect(queue.errors).toHaveLength(4);
    expect(queue.take(99)).toBe('g3 g4 g5 g6 q1 q2 g7 g8 g9 g10');
  });

  it('sheds no load while queueing delay is short', () => {
    const queue = new Queue();
    const mine = new CommandQueue();
    for (let now = 0; now < 1_000; now += 10) {
      queue.add(mine, { count: 5, at: now });
      queue.take(5, now + 90);
    }
    expect(queue.errors).toEqual([]);
  });

  it('sheds the commands of a connection while its queueing delay stays too high (RFC 8289)', () => {
    const queue = new Queue();
    const [slow, other] = [new CommandQueue(), new CommandQueue()];
    queue.add(slow, { count: 20, at: 0 });
    queue.take(1, 100);
    queue.take(1, 149);
    queue.add(slow, { at: 149 });
    expect(queue.errors).toEqual([]);
    queue.take(1, 150);
    queue.add(slow, { count: 2, at: 150 });
    expect(queue.errors).toMatchObject([
      { reason: 'OVERLOADED', metadata: { retryAfterMs: '200' } },
      { reason: 'OVERLOADED', metadata: { retryAfterMs: '200' } },
    ]);
    queue.add(other, { at: 150 });
    expect(queue.queue.shedCalls).toMatchObject({ wait: 2 });
    // All commands from time 0 are gone, and the command from time 149 has waited 50 ms.
    queue.take(19, 199);
    queue.add(slow, { count: 1, at: 200 });
    expect(queue.errors).toHaveLength(2);
  });

  it('does not shed for delay on a stream, which has its own flow control', () => {
    const queue = new Queue();
    const stream = new CommandQueue(false, true);
    queue.add(stream, { count: 20 });
    for (const now of [100, 150, 900, 5_000]) queue.take(1, now);
    queue.add(stream, { count: 5, at: 5_000 });
    expect(queue.errors).toEqual([]);
  });

  it("stops shedding as soon as the connection's queue is empty", () => {
    const queue = new Queue();
    const mine = new CommandQueue();
    const added = queue.add(mine, { count: 5 });
    for (const now of [100, 150]) queue.take(1, now);
    queue.add(mine);
    expect(queue.errors).toHaveLength(1);
    for (const pending of added.slice(2)) pending.cancel();
    queue.add(mine);
    expect(queue.errors).toHaveLength(1);
  });

  it('keeps delay low and throughput full at twice its capacity, without affecting a quiet connection', () => {
    const queue = new Queue({ slowWaitMs: 200, slowGraceMs: 100, queueCommands: 900 });
    const [greedy, quiet] = [new CommandQueue(), new CommandQueue()];
    let done = 0;
    let longest = 0;
    let longestQuiet = 0;
    for (let now = 0; now < 10_000; now += 10) {
      queue.add(greedy, { count: 20, at: now });
      if (now % 100 === 0) queue.add(quiet, { at: now, name: 'q' });
      for (let i = 0; i < 10; i++) {
        const pending = queue.queue.shift(now, 0);
        if (!pending) continue;
        done++;
        longest = Math.max(longest, now - pending.at);
        if (Buffer.from(pending.bytes).toString().startsWith('q'))
          longestQuiet = Math.max(longestQuiet, now - pending.at);
      }
    }
    expect(done).toBe(10_000);
    expect(longest).toBeLessThan(600);
    expect(longestQuiet).toBeLessThan(20);
    expect(queue.queue.shedCalls.wait).toBe(queue.errors.length);
  });

  const connectionOf = (user: number) => Object.assign(new CommandQueue(), { user: user as Principal });

  it('gives each user the same share, however many connections they open', () => {
    const queue = new Queue();
    for (let i = 0; i < 50; i++) queue.add(connectionOf(10), { name: 'many', count: 10 });
    queue.add(connectionOf(11), { name: 'one', count: 100 });
    expect(queue.take(80).match(/one/g)).toHaveLength(40);
  });

  it('when full, sheds the user with the most writes, even if each of their connections has few', () => {
    const queue = new Queue({ pendingCommands: 100 });
    for (let i = 0; i < 100; i++) queue.add(connectionOf(10), { name: 'many' });
    expect(queue.add(connectionOf(11), { name: 'one', count: 40 })).toHaveLength(40);
    for (let i = 0; i < 100; i++) queue.add(connectionOf(10), { name: 'many' });
    expect(queue.take(999).match(/one/g)).toHaveLength(40);
    expect(queue.queue.size).toBe(0);
  });

  it('keeps the order of a connection that carries the writes of several users', () => {
    const queue = new Queue();
    const shared = connectionOf(10);
    queue.add(shared, { count: 6 });
    shared.user = 11 as Principal;
    queue.add(shared, { count: 3 });
    expect(queue.take(99)).toBe('1 2 3 4 5 6 7 8 9');
    // Once the connection has been idle, it counts toward its latest user.
    for (let i = 0; i < 9; i++) queue.add(connectionOf(10), { name: 'other', count: 4 });
    queue.add(shared, { name: 'shared', count: 4 });
    expect(queue.take(8).match(/shared/g)).toHaveLength(4);
  });

  it('removes canceled commands immediately', () => {
    const queue = new Queue();
    const [a, b] = [new CommandQueue(), new CommandQueue()];
    const [, second, third] = queue.add(a, { name: 'a', count: 3 });
    const [only] = queue.add(b, { name: 'b' });
    for (const pending of [second, third, only]) pending?.cancel();
    queue.add(a, { name: 'a' });
    expect([queue.queue.size, a.size, b.size, b.cost]).toEqual([2, 2, 0, 0]);
    expect(queue.take(9)).toBe('a1 a4');
    expect([...queue.queue]).toEqual([]);
  });
});
