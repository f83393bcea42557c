import { describe, expect, it } from 'vitest';
import { Inflights, Progress } from '../../../src/core/raft/progress.js';
import { at } from './harness.js';

const make = (next = 5): Progress => new Progress(at(next), 0, 3, 100);

describe('progress', () => {
  it('probes with one append at a time and retries until it gets a reply', () => {
    const progress = make();
    expect([progress.state, progress.ready]).toEqual(['probe', true]);
    progress.sent(at(7), 3, 30, at(0));
    expect([progress.ready, progress.next]).toEqual([false, 5]);
    progress.paused = false;
    expect([progress.ready, progress.next]).toEqual([true, 5]);
  });

  it('replicates optimistically until the window is full, by appends or by bytes', () => {
    const progress = make();
    progress.acknowledged(at(4));
    progress.becomeReplicate();
    progress.sent(at(6), 2, 10, at(0));
    progress.sent(at(7), 1, 10, at(0));
    expect([progress.next, progress.ready]).toEqual([8, true]);
    progress.sent(at(8), 1, 10, at(0));
    expect(progress.ready).toBe(false);
    expect(progress.acknowledged(at(6))).toBe(true);
    expect([progress.ready, progress.inflights.count, progress.match]).toEqual([true, 2, 6]);
    progress.sent(at(9), 1, 90, at(0));
    expect([progress.ready, progress.inflights.bytes]).toEqual([false, 110]);
    progress.acknowledged(at(9));
    expect([progress.inflights.count, progress.inflights.bytes]).toEqual([0, 0]);
  });

  it('does not count an empty append against the window', () => {
    const progress = make();
    progress.becomeReplicate();
    for (let count = 0; count < 10; count++) progress.sent(at(0), 0, 0, at(3));
    expect([progress.inflights.count, progress.sentCommit]).toEqual([0, 3]);
  });

  it('ignores stale and duplicate acknowledgments', () => {
    const progress = make();
    expect(progress.acknowledged(at(9))).toBe(true);
    expect(progress.acknowledged(at(9))).toBe(false);
    expect(progress.acknowledged(at(3))).toBe(false);
    expect([progress.match, progress.next]).toEqual([9, 10]);
  });

  it('never probes at or below the match index', () => {
    const progress = make();
    progress.acknowledged(at(9));
    progress.becomeProbe(at(2));
    expect(progress.next).toBe(10);
  });

  it('sends nothing while a snapshot is in flight or entries are being loaded', () => {
    const progress = make();
    progress.becomeSnapshot();
    expect(progress.ready).toBe(false);
    progress.becomeProbe(at(20));
    expect([progress.ready, progress.next]).toEqual([true, 20]);
    progress.loading = { for: 'apply', first: at(1), last: at(2), maxBytes: 1 };
    expect(progress.ready).toBe(false);
  });

  it('forgets the match index when reset for a new connection', () => {
    const progress = make();
    progress.acknowledged(at(9));
    progress.becomeReplicate();
    progress.sent(at(12), 3, 10, at(0));
    progress.reset();
    expect([progress.state, progress.match, progress.next, progress.inflights.count]).toEqual(['probe', 0, 10, 0]);
  });

  it('wraps around its in-flight ring buffer', () => {
    const window = new Inflights(2, 1000);
    for (let last = 1; last < 20; last++) {
      window.add(at(last), last);
      window.add(at(last), 1);
      expect(window.full).toBe(true);
      window.freeTo(at(last));
      expect([window.count, window.bytes]).toEqual([0, 0]);
    }
  });
});
