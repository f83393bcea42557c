import { describe, expect, it } from 'vitest';
import type { Revision } from '../../../src/base/ids.js';
import { limits } from '../../../src/base/limits.js';
import type { Outcome } from '../../../src/core/machine/types.js';
import { type PendingWriteBounds, PendingWrites } from '../../../src/replica/writes/pending-writes.js';

const outcome: Outcome = { result: { kind: 'leaseRevoke' }, revision: 2 as Revision };
const bytes = (text: string) => Buffer.from(text);
const newOutbox = (bounds: Partial<PendingWriteBounds> = {}, now = () => 0) =>
  new PendingWrites({ ...limits, ...bounds }, now);

describe('PendingWrites', () => {
  it('hands out each command once, numbered from 1', () => {
    const proposals = newOutbox();
    for (const text of ['a', 'b']) proposals.add(bytes(text), 100, () => {});
    expect(proposals.take(0)).toEqual({ firstSequence: 1, commands: [bytes('a'), bytes('b')] });
    expect(proposals.take(0)).toBeUndefined();
    proposals.add(bytes('c'), 100, () => {});
    expect(proposals.take(0)).toEqual({ firstSequence: 3, commands: [bytes('c')] });
  });

  it('resends all unapplied commands in order after a leader change', () => {
    const proposals = newOutbox();
    for (const text of ['a', 'b', 'c']) proposals.add(bytes(text), 100, () => {});
    proposals.take(0);
    proposals.settle(1, outcome);
    proposals.resendAll();
    expect(proposals.take(0)).toEqual({ firstSequence: 2, commands: [bytes('b'), bytes('c')] });
  });

  it('limits the bytes in flight, so that they do not crowd out Raft messages', () => {
    const proposals = newOutbox();
    const half = Buffer.alloc(limits.forwardBytes / 2);
    for (let i = 0; i < 4; i++) proposals.add(half, 100, () => {});
    const taken = () => {
      const sequences: number[] = [];
      for (let run = proposals.take(0); run; run = proposals.take(0)) sequences.push(run.firstSequence);
      return sequences;
    };
    expect([taken(), proposals.hasUnsent]).toEqual([[1, 2], true]);
    proposals.settle(1, outcome);
    expect(taken()).toEqual([3]);
    proposals.resendAll();
    proposals.settle(2, outcome);
    expect(taken()).toEqual([3, 4]);
  });

  it('is overdue when nothing is applied for a while, even if more is sent', () => {
    const proposals = newOutbox();
    const send = (now: number) => {
      proposals.add(bytes('x'), 1_000, () => {});
      proposals.take(now);
    };
    expect(proposals.isOverdue(1_000, 100)).toBe(false);
    send(1_000);
    send(1_090);
    expect([proposals.isOverdue(1_100, 100), proposals.isOverdue(1_101, 100)]).toEqual([false, true]);
    proposals.settle(1, outcome);
    expect([proposals.isOverdue(1_110, 100), proposals.isOverdue(1_210, 100)]).toEqual([false, false]);
    expect(proposals.isOverdue(1_211, 100)).toBe(true);
    proposals.resendAll();
    expect(proposals.isOverdue(1_300, 100)).toBe(false);
    proposals.take(1_300);
    expect([proposals.isOverdue(1_400, 100), proposals.isOverdue(1_401, 100)]).toEqual([false, true]);
  });

  it.each([
    [64 * 1024, 2_100],
    [2 * 1024 * 1024, 30_100],
  ])('gives %i bytes %i ms to cross a slow link', (length, ms) => {
    const proposals = newOutbox();
    proposals.add(new Uint8Array(length), 60_000, () => {});
    proposals.take(0);
    expect([proposals.isOverdue(ms, 100), proposals.isOverdue(ms + 1, 100)]).toEqual([false, true]);
  });

  it('calls back once, and not after cancellation', () => {
    const proposals = newOutbox();
    const answers: string[] = [];
    proposals.add(bytes('a'), 100, () => answers.push('a'));
    const other = proposals.add(bytes('b'), 100, () => answers.push('b'));
    proposals.take(0);
    other.cancel();
    proposals.settle(1, outcome);
    proposals.settle(2, outcome);
    expect(answers).toEqual(['a']);
    expect(proposals.size).toBe(0);
  });

  it('turns a command that failed with NO_QUORUM into a no-op that keeps its sequence number', () => {
    const proposals = newOutbox();
    let reason: string | undefined;
    proposals.add(bytes('late'), 100, (error) => {
      reason = error?.reason;
    });
    proposals.add(bytes('b'), 1_000, () => {});
    proposals.take(0);
    proposals.expire(100);
    expect(reason).toBe('NO_QUORUM');
    proposals.resendAll();
    expect(proposals.take(0)).toEqual({ firstSequence: 1, commands: [bytes(''), bytes('b')] });
  });

  it('drops expired unsent commands, so that a long leaderless period does not fill the queue', () => {
    const proposals = newOutbox();
    const errors: (string | undefined)[] = [];
    proposals.add(bytes('sent'), 100, () => {});
    proposals.take(0);
    for (let i = 0; i < limits.queueCommands; i++)
      proposals.add(bytes('x'), 100, (error) =>
        errors.push(`${error?.reason} ${error?.message.includes('was not applied')}`),
      );
    proposals.expire(100);
    expect(new Set(errors)).toEqual(new Set(['NO_QUORUM true']));
    expect([proposals.size, proposals.waiting, proposals.queuedBytes]).toEqual([1, 0, 0]);
    const answers: number[] = [];
    for (const text of ['a', 'b']) proposals.add(bytes(text), 1_000, () => answers.push(answers.length));
    expect(proposals.take(100)).toEqual({ firstSequence: 2, commands: [bytes('a'), bytes('b')] });
    for (const sequence of [1, 2, 3]) proposals.settle(sequence, outcome);
    expect(answers).toEqual([0, 1]);
  });

  it('fails each sent or unsent command at its own deadline, regardless of arrival order', () => {
    const proposals = newOutbox();
    const told: string[] = [];
    const add = (name: string, deadline: number) => proposals.add(bytes(name), deadline, () => told.push(name));
    add('sent, late', 300);
    add('sent, early', 100);
    proposals.take(0);
    add('waits, late', 400);
    add('waits, early', 200);
    const toldUntil = [99, 100, 200, 300, 399].map((now) => {
      proposals.expire(now);
      return told.length;
    });
    expect(toldUntil).toEqual([0, 1, 2, 3, 3]);
    add('later, but due first', 399);
    proposals.expire(399);
    proposals.expire(400);
    expect(told).toEqual(['sent, early', 'waits, early', 'sent, late', 'later, but due first', 'waits, late']);
  });

  it('turns a canceled command into a no-op, or drops it if it has no sequence number yet', () => {
    const proposals = newOutbox();
    const waiting = proposals.add(bytes('unwanted'), 100, () => {});
    proposals.take(0);
    waiting.cancel();
    proposals.resendAll();
    proposals.add(bytes('never sent'), 100, () => {}).cancel();
    proposals.add(bytes('b'), 100, () => {});
    expect(proposals.take(0)).toEqual({ firstSequence: 1, commands: [bytes(''), bytes('b')] });
  });

  it('rejects with OVERLOADED at its limit and accepts again when there is room', () => {
    const proposals = newOutbox({ queueCommands: 2 });
    const reasons: (string | undefined)[] = [];
    for (let i = 0; i < 3; i++) proposals.add(bytes('x'), 100, (error) => reasons.push(error?.reason));
    expect(reasons).toEqual(['OVERLOADED']);
    expect(proposals.shedCalls).toEqual({ wait: 0, connection: 1, member: 0, displaced: 0 });
    proposals.take(0);
    proposals.add(bytes('x'), 100, (error) => reasons.push(error?.reason));
    expect(reasons).toEqual(['OVERLOADED']);
  });

  it('limits in-flight commands to a window that grows with throughput', () => {
    const proposals = newOutbox({ forwardCommands: 2 });
    for (let i = 0; i < 2_000; i++) proposals.add(bytes('x'), 1e6, () => {});
    const taken = (now: number) => {
      let count = 0;
      for (let run = proposals.take(now); run; run = proposals.take(now)) count += run.commands.length;
      return count;
    };
    expect(taken(0)).toBe(2);
    let sequence = 1;
    for (let i = 0; i < 100; i++) {
      proposals.settle(sequence++, outcome);
      expect(taken(i)).toBe(1);
    }
    proposals.expire(50);
    expect(taken(50)).toBe(0);
    // 100 commands were applied in the 200 ms measurement interval, and two are still in flight.
    proposals.expire(200);
    expect(taken(200)).toBe(98);
  });

  it('reports the queueing delay of the first command in each run', () => {
    let now = 10;
    const waits: number[] = [];
    const proposals = new PendingWrites(
      { ...limits, forwardCommands: 1 },
      () => now,
      (wait) => waits.push(wait),
    );
    proposals.add(bytes('a'), 100, () => {});
    now = 13;
    proposals.add(bytes('b'), 100, () => {});
    proposals.take(14);
    proposals.settle(1, outcome);
    proposals.take(20);
    // The time is not reread while commands accumulate, so both count as queued at 10.
    expect(waits).toEqual([4, 10]);
    proposals.resendAll();
    proposals.take(30);
    expect(waits).toEqual([4, 10]);
  });

  it('does not count time without a leader as queueing delay', () => {
    let now = 0;
    const proposals = newOutbox({ forwardCommands: 1, slowWaitMs: 100, slowGraceMs: 0 }, () => now);
    const reasons: (string | undefined)[] = [];
    const add = () => proposals.add(bytes('x'), 1e6, (error) => reasons.push(error?.reason));
    for (let i = 0; i < 3; i++) add();
    now = 5_000;
    proposals.resendAll();
    proposals.take(5_050);
    add();
    expect(reasons).toEqual([]);
    proposals.settle(1, outcome);
    proposals.take(5_100);
    add();
    expect(reasons).toEqual([undefined, 'OVERLOADED']);
  });

  it('fails commands included in an installed Raft snapshot with OUTCOME_UNKNOWN', () => {
    const proposals = newOutbox();
    const reasons: (string | undefined)[] = [];
    const add = () => proposals.add(bytes('x'), 100, (error) => reasons.push(error?.reason));
    for (let i = 0; i < 3; i++) add();
    proposals.take(0);
    add();
    proposals.settleUnknown(2);
    expect(reasons).toEqual(['OUTCOME_UNKNOWN', 'OUTCOME_UNKNOWN']);
    expect(proposals.take(0)?.firstSequence).toBe(4);
  });

  it('keeps its numbering over thousands of settled commands', () => {
    const proposals = newOutbox();
    for (let i = 1; i <= 5_000; i++) {
      proposals.add(bytes(String(i)), 100, () => {});
      proposals.take(0);
      if (i > 10) proposals.settle(i - 10, outcome);
    }
    proposals.resendAll();
    expect(proposals.take(0)?.commands[0]).toEqual(bytes('4991'));
  });
});
