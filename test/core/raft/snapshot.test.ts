/** Raft snapshots for followers that are behind the start of the log: Raft §7, dissertation §5. */
import { describe, expect, it } from 'vitest';
import { at, entry, id, inTerm, logOf, meta, one, only, TestNode } from './harness.js';

const rejection = (node: TestNode, from: number, index: number, hintIndex: number) =>
  node.from('appendReply', from, {
    rejected: true,
    index: at(index),
    hintIndex: at(hintIndex),
    hintTerm: inTerm(0),
  });

/** Returns a leader whose log starts after entry 5. Follower 3 has not acknowledged anything. */
function leader(): TestNode {
  const node = new TestNode({ start: meta(5, 1), log: [entry(6, 1), entry(7, 1)], term: 1, commit: 5 });
  node.lead(2);
  node.step(node.accept(2, 8));
  node.flush();
  return node;
}

describe('the leader', () => {
  it('requests one snapshot when a follower needs trimmed entries, and pauses appends to it', () => {
    const node = leader();
    node.raft.step(rejection(node, 3, 7, 2));
    const [ready] = node.take();
    expect(ready?.snapshotsWanted).toEqual([3]);
    node.raft.propose([Buffer.from('x')]);
    node.step(node.from('heartbeatReply', 3, { readRound: 0, recovering: false }));
    node.tick(2);
    const sent = node.flush();
    expect(only(sent, 'appendRequest', 3)).toEqual([]);
    expect(only(sent, 'heartbeat', 3)).toHaveLength(1);
    expect(node.take()).toEqual([]);
  });

  it('resumes replication after the snapshot is installed', () => {
    const node = leader();
    node.raft.step(rejection(node, 3, 7, 2));
    node.flush();
    node.raft.snapshotSent(id(3), true, meta(7, 1));
    expect(one(node.flush(), 'appendRequest', 3)).toMatchObject({ prevIndex: 7, entries: [{ index: 8 }] });
  });

  it('waits for a heartbeat reply after a failed snapshot, and probes before sending another', () => {
    const node = leader();
    node.raft.step(rejection(node, 3, 7, 2));
    node.flush();
    node.raft.snapshotSent(id(3), false, meta(7, 1));
    expect(node.flush()).toEqual([]);
    const probe = one(
      node.step(node.from('heartbeatReply', 3, { readRound: 0, recovering: false })),
      'appendRequest',
      3,
    );
    expect(probe).toMatchObject({ prevIndex: 5, prevTerm: 1 });
    node.raft.step(rejection(node, 3, 5, 2));
    expect(node.take()[0]?.snapshotsWanted).toEqual([3]);
  });

  it('resumes replication immediately if the follower turns out to be within the log', () => {
    const node = leader();
    node.raft.step(rejection(node, 3, 7, 2));
    node.flush();
    const next = one(node.step(node.accept(3, 6)), 'appendRequest', 3);
    expect(next).toMatchObject({ prevIndex: 6, entries: [{ index: 7 }, { index: 8 }] });
    node.raft.snapshotSent(id(3), false, meta(7, 1));
    expect(node.flush()).toEqual([]);
  });

  it('sends a snapshot when the log is trimmed past the in-flight entries, even with a full window', () => {
    const node = new TestNode({ options: { inflightAppends: 1, logTailBytes: 0 } });
    node.lead(2);
    for (const from of [2, 3]) node.step(node.accept(from, 1));
    for (let count = 0; count < 5; count++) {
      const index = node.raft.propose([Buffer.from('x')]) ?? 0;
      node.flush();
      node.step(node.accept(2, index));
    }
    node.raft.trimmed(meta(5, 1));
    node.raft.step(node.from('heartbeatReply', 3, { readRound: 0, recovering: false }));
    expect(node.take().flatMap((each) => [...each.snapshotsWanted])).toEqual([3]);
  });

  it('sends a snapshot if entries are trimmed while they are being loaded', () => {
    const node = new TestNode({ options: { logTailBytes: 0 } });
    node.lead(2);
    for (let count = 0; count < 5; count++) {
      const index = node.raft.propose([Buffer.from('x')]) ?? 0;
      node.flush();
      node.step(node.accept(2, index));
    }
    node.raft.step(node.accept(3, 1));
    const wanted = node.take().flatMap((each) => [...each.entriesWanted])[0];
    if (!wanted) throw new Error('nothing wanted');
    node.raft.trimmed(meta(5, 1));
    node.raft.entriesLoaded(wanted, []);
    expect(node.take().flatMap((each) => [...each.snapshotsWanted])).toEqual([3]);
  });
});

describe('a follower', () => {
  const follower = (): TestNode => new TestNode({ log: logOf(1, 1, 1), term: 1, commit: 2, applied: 2 });

  it('installs a snapshot beyond its log in a separate Ready that replaces the log and state machine', () => {
    const node = follower();
    node.flush();
    expect(node.raft.snapshotReceived(id(2), inTerm(2), meta(9, 2))).toBe(true);
    node.raft.step(node.append({ prevIndex: at(9), prevTerm: inTerm(2), entries: [entry(10, 2)], commit: at(9) }));
    expect(node.status).toMatchObject({
      term: 2,
      leader: 2,
      commit: 9,
      applied: 9,
      firstIndex: 10,
      lastIndex: 10,
    });
    const [install, append] = node.take();
    expect(install).toMatchObject({
      install: { index: 9 },
      hardState: { term: 2, commit: 9 },
      hardStateOptional: false,
    });
    expect([install?.entries, install?.committed, install?.messagesAfterPersist]).toEqual([[], [], []]);
    expect(install?.persistToken).toBeDefined();
    expect(append?.entries.map((each) => each.index)).toEqual([10]);
    expect(one(append?.messagesAfterPersist ?? [], 'appendReply').index).toBe(10);
  });

  it('acknowledges a snapshot once it is installed', () => {
    const node = follower();
    node.raft.snapshotReceived(id(2), inTerm(1), meta(9, 1));
    const [install] = node.take();
    expect(node.take()).toEqual([]);
    node.raft.persisted(install?.persistToken ?? 0);
    expect(one(node.flush(), 'appendReply')).toMatchObject({ index: 9, rejected: false });
  });

  it('does not count writes to the old log as persisted in the new log', () => {
    const node = follower();
    node.raft.step(node.append({ prevIndex: at(3), prevTerm: inTerm(1), entries: [entry(4, 1), entry(5, 1)] }));
    const [old] = node.take();
    node.raft.snapshotReceived(id(2), inTerm(1), meta(4, 3));
    node.raft.persisted(old?.persistToken ?? 0);
    expect(node.raft.state.log.persisted).toBe(0);
  });

  it('rejects a snapshot from an earlier term', () => {
    const node = new TestNode({ term: 5 });
    expect(node.raft.snapshotReceived(id(2), inTerm(4), meta(9, 4))).toBe(false);
    expect(node.status).toMatchObject({ term: 5, leader: undefined });
  });

  it('rejects a snapshot at or below its commit index and reports that index', () => {
    const node = follower();
    expect(node.raft.snapshotReceived(id(2), inTerm(1), meta(2, 1))).toBe(false);
    expect(one(node.flush(), 'appendReply')).toMatchObject({ index: 2, rejected: false });
  });

  it('only advances its commit index if its log contains the last entry of the snapshot (§7: retain)', () => {
    const node = follower();
    expect(node.raft.snapshotReceived(id(2), inTerm(1), meta(3, 1))).toBe(false);
    expect(node.status).toMatchObject({ commit: 3, lastIndex: 3, firstIndex: 1 });
  });

  it('stores no commit index beyond the snapshot if an append arrives in the same turn', () => {
    const node = follower();
    node.raft.snapshotReceived(id(2), inTerm(1), meta(9, 1));
    node.raft.step(node.append({ prevIndex: at(9), prevTerm: inTerm(1), commit: at(10), entries: [entry(10, 1)] }));
    expect(node.take()).toMatchObject([
      { install: { index: 9 }, hardState: { commit: 9 }, entries: [] },
      { hardState: { commit: 10 }, entries: [{ index: 10 }], committed: [{ index: 10 }] },
    ]);
  });

  it('drops pending loads and entries from the old log', () => {
    const log = logOf(1, 1, 1, 1);
    const node = new TestNode({ log, tail: log.slice(3), commit: 3, applied: 0, term: 1 });
    const wanted = node.take()[0]?.entriesWanted[0];
    if (!wanted) throw new Error('nothing wanted');
    node.raft.snapshotReceived(id(2), inTerm(1), meta(9, 1));
    node.raft.entriesLoaded(wanted, log.slice(0, 3));
    expect(node.take().flatMap((each) => [...each.committed])).toEqual([]);
    node.raft.applied(at(3));
    expect(node.status.applied).toBe(9);
  });
});
