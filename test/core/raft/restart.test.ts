/** How a Raft node restores its persistent state (Raft figure 2), and which entries it keeps in memory. */
import { describe, expect, it } from 'vitest';
import { at, logOf, meta, TestNode, voters } from './harness.js';

const bytes = (text: string) => Buffer.from(text, 'latin1');

describe('after a restart', () => {
  it('committed but unapplied entries are loaded and delivered in order', () => {
    const log = logOf(1, 1, 1, 1, 1, 1);
    const node = new TestNode({ log, tail: log.slice(4), commit: 5, applied: 1 });
    const wanted = node.take()[0]?.entriesWanted[0];
    expect(wanted).toMatchObject({ for: 'apply', first: 2, last: 4 });
    if (!wanted) throw new Error('nothing wanted');
    expect(node.raft.hasReady()).toBe(false);
    node.raft.entriesLoaded(wanted, log.slice(1, 3));
    const [ready, more] = node.take();
    expect(ready?.committed.map((each) => each.index)).toEqual([2, 3]);
    expect(more?.entriesWanted).toMatchObject([{ for: 'apply', first: 4, last: 4 }]);
    const second = more?.entriesWanted[0];
    if (!second) throw new Error('nothing wanted');
    node.raft.entriesLoaded(second, log.slice(3, 4));
    expect(node.take().flatMap((each) => each.committed.map((one) => one.index))).toEqual([4, 5]);
  });

  it('the persisted commit index is only a hint and may be behind the state machine', () => {
    const node = new TestNode({ log: logOf(1, 1, 1), commit: 0, applied: 2 });
    expect(node.status.commit).toBe(2);
  });

  it.each([
    ['the log ends before the commit index', { log: logOf(1, 1), commit: 3 }],
    [
      'possibly uncommitted entries are missing from the tail',
      { log: logOf(1, 1, 1), tail: logOf(1, 1, 1).slice(2), commit: 1 },
    ],
    ['the state machine is behind the log', { start: meta(3, 1), applied: 2 }],
    ['the log is ahead of the term', { log: logOf(1, 4), term: 3 }],
  ])('the node fails to start when %s', (_, setup) => {
    expect(() => new TestNode(setup)).toThrow();
  });
});

describe('memory', () => {
  it('is released once entries are persisted, applied and over the limit', () => {
    const node = new TestNode({ options: { logTailBytes: 1000 } });
    node.lead(2);
    for (let count = 0; count < 50; count++) {
      const index = node.raft.propose([bytes('x'.repeat(50))]) ?? 0;
      node.flush();
      for (const from of [2, 3]) node.step(node.accept(from, index));
    }
    expect(node.raft.state.log.bytesInMemory).toBeLessThanOrEqual(1000);
    expect(node.raft.tailAfter(at(0)).length).toBeGreaterThan(0);
  });

  it('is not released for unapplied or unpersisted entries', () => {
    const node = new TestNode({ membership: voters(1), options: { logTailBytes: 500 } });
    node.lead();
    for (let count = 0; count < 20; count++) node.raft.propose([bytes('x'.repeat(50))]);
    const readies = node.take();
    expect(node.raft.tailAfter(at(0))).toHaveLength(21);
    node.raft.persisted(readies[0]?.persistToken ?? 0);
    node.take();
    expect(node.raft.tailAfter(at(0))).toHaveLength(20);
    node.raft.applied(at(10));
    expect(node.raft.tailAfter(at(0))[0]?.index).toBe(11);
  });
});
