import { describe, expect, it } from 'vitest';
import type { QuorateError } from '../../src/base/errors.js';
import { index, revision } from '../../src/base/ids.js';
import { Reads } from '../../src/replica/reads.js';

describe('Reads', () => {
  it('batches waiting reads into one round and later reads into the next (dissertation §6.4)', () => {
    const reads = new Reads();
    const done: string[] = [];
    reads.add(100, () => done.push('a'));
    reads.add(100, () => done.push('b'));
    const first = reads.nextRound(0);
    reads.add(100, () => done.push('late'));
    expect(reads.nextRound(0)).toBeUndefined();
    reads.onReadState(first ?? 0, index(5), false, index(5));
    expect(done).toEqual(['a', 'b']);
    expect(reads.nextRound(0)).toBeDefined();
  });

  it('overlaps a few requests that start far enough apart, and completes each read only by its own', () => {
    const reads = new Reads();
    const done: number[] = [];
    const tokens = [0, 4, 5, 10, 15, 20].map((now) => {
      reads.add(100, () => done.push(now));
      return reads.nextRound(now);
    });
    expect(tokens).toEqual([1, undefined, 2, 3, 4, undefined]);
    reads.onReadState(1, index(5), false, index(5));
    expect(done).toEqual([0]);
    reads.onReadState(3, index(5), false, index(5));
    reads.onReadState(2, index(0), true, index(5));
    expect(done).toEqual([0, 10]);
    reads.onReadState(reads.nextRound(25) ?? 0, index(5), false, index(5));
    expect(done).toEqual([0, 10, 4, 5, 20]);
  });

  it('waits until the read index is applied', () => {
    const reads = new Reads();
    let done = false;
    reads.add(100, () => {
      done = true;
    });
    reads.onReadState(reads.nextRound(0) ?? 0, index(7), false, index(5));
    reads.onApplied(index(6), revision(1));
    expect(done).toBe(false);
    reads.onApplied(index(7), revision(1));
    expect(done).toBe(true);
  });

  it('retries a failed round and ignores results of other rounds', () => {
    const reads = new Reads();
    let done = 0;
    reads.add(100, () => {
      done++;
    });
    const first = reads.nextRound(0) ?? 0;
    reads.onReadState(first, index(0), true, index(5));
    const second = reads.nextRound(0) ?? 0;
    expect(second).not.toBe(first);
    reads.onReadState(first, index(5), false, index(5));
    expect(done).toBe(0);
    reads.onReadState(second, index(5), false, index(5));
    expect(done).toBe(1);
  });

  it('fails a read once with NO_QUORUM at its deadline, in any stage', () => {
    const reads = new Reads();
    const reasons: (string | undefined)[] = [];
    const note = (error: { reason: string } | undefined) => reasons.push(error?.reason);
    reads.add(100, note);
    const token = reads.nextRound(0) ?? 0;
    reads.onReadState(token, index(9), false, index(5));
    reads.add(100, note);
    reads.addForRevision(revision(50), 100, note);
    reads.expire(99);
    expect(reasons).toEqual([]);
    reads.expire(100);
    expect(reasons).toEqual(['NO_QUORUM', 'NO_QUORUM', 'NO_QUORUM']);
    reads.onApplied(index(9), revision(50));
    expect(reasons).toHaveLength(3);
  });

  it('completes a read for a revision once that revision is applied', () => {
    const reads = new Reads();
    let done = false;
    reads.addForRevision(revision(5), 100, () => {
      done = true;
    });
    reads.onApplied(index(1), revision(4));
    expect(done).toBe(false);
    reads.onApplied(index(2), revision(5));
    expect(done).toBe(true);
  });

  it('keeps room for other reads while clients wait for a future revision', () => {
    const reads = new Reads(1, 4);
    const reasons: (string | undefined)[] = [];
    const done = (error: QuorateError | undefined): void => void reasons.push(error?.reason);
    for (let n = 0; n < 4; n++) reads.addForRevision(revision(9), 100, done, 5);
    reads.add(100, done);
    reads.addForRevision(revision(5), 100, done, 5);
    expect([reasons, reads.waiting]).toEqual([['OVERLOADED', 'OVERLOADED'], 4]);
  });

  it('sheds reads over its limit and does not count canceled ones', () => {
    const reads = new Reads(1, 2);
    const reasons: (string | undefined)[] = [];
    const done = (error: QuorateError | undefined): void => void reasons.push(error?.reason);
    const first = reads.add(100, done);
    reads.addForRevision(revision(9), 100, done);
    reads.add(100, done);
    expect([reasons, reads.waiting, reads.shedCalls]).toEqual([['OVERLOADED'], 2, 1]);
    first.cancel();
    first.cancel();
    reads.add(100, done);
    expect([reasons.length, reads.waiting]).toEqual([1, 2]);
    reads.expire(100);
    expect([reasons, reads.waiting]).toEqual([['OVERLOADED', 'NO_QUORUM', 'NO_QUORUM'], 0]);
  });
});
