/** Log replication: Raft §5.3, §5.4.2 and figure 2; dissertation §10.2 for pipelining and parallel disk writes. */
import { describe, expect, it } from 'vitest';
import { at, entry, id, inTerm, logOf, membershipEntry, one, only, TestNode, voters } from './harness.js';

const bytes = (text: string) => Buffer.from(text, 'latin1');

/** A leader of term 1 whose followers 2 and 3 hold its first entry. */
function settled(setup: ConstructorParameters<typeof TestNode>[0] = {}): TestNode {
  const node = new TestNode(setup);
  node.lead(...(setup.membership?.voters ?? [1, 2, 3]).filter((each) => each !== 1));
  for (const from of [2, 3]) node.step(node.accept(from, node.status.lastIndex));
  node.flush();
  return node;
}

const rejection = (node: TestNode, from: number, index: number, hintIndex: number, hintTerm: number) =>
  node.from('appendReply', from, {
    rejected: true,
    index: at(index),
    hintIndex: at(hintIndex),
    hintTerm: inTerm(hintTerm),
  });

describe('leader', () => {
  it('appends proposed entries and sends them immediately in one message (§5.3)', () => {
    const node = settled();
    expect(node.raft.propose([bytes('a'), bytes('b')])).toBe(3);
    const [ready] = node.take();
    expect(ready?.entries.map((each) => [each.index, each.term, each.kind])).toEqual([
      [2, 1, 'commands'],
      [3, 1, 'commands'],
    ]);
    for (const to of [2, 3])
      expect(one(ready?.messages ?? [], 'appendRequest', to)).toMatchObject({
        prevIndex: 1,
        prevTerm: 1,
        commit: 1,
        entries: [{ index: 2 }, { index: 3 }],
      });
  });

  it('pipelines appends until the window is full', () => {
    const node = settled({ options: { inflightAppends: 3 } });
    const sent: number[] = [];
    for (let count = 0; count < 5; count++) {
      node.raft.propose([bytes('x')]);
      sent.push(...only(node.flush(), 'appendRequest', 2).map((each) => each.prevIndex));
    }
    expect(sent).toEqual([1, 2, 3]);
    node.raft.step(node.accept(2, 3));
    const [more] = only(node.flush(), 'appendRequest', 2);
    expect(more).toMatchObject({ prevIndex: 4, entries: [{ index: 5 }, { index: 6 }] });
  });

  it('splits large batches and sends an oversized entry alone', () => {
    const node = settled({ options: { appendBytes: 10 } });
    node.raft.propose([bytes('12345'), bytes('12345'), bytes('12345'), bytes('x'.repeat(50)), bytes('y')]);
    const appends = only(node.flush(), 'appendRequest', 2).map((each) => each.entries.map((one) => one.index));
    expect(appends).toEqual([[2, 3], [4], [5], [6]]);
  });

  it('commits entries that a majority, including itself, has on disk (§5.3)', () => {
    const node = settled({ membership: voters(1, 2, 3, 4, 5) });
    node.raft.propose([bytes('x')]);
    node.flush();
    for (let repeats = 0; repeats < 3; repeats++) node.step(node.accept(2, 2));
    expect(node.status.commit).toBe(1);
    node.step(node.accept(3, 2));
    expect(node.status.commit).toBe(2);
  });

  it('counts itself only once the entry is on its own disk (dissertation §10.2.1)', () => {
    const node = settled();
    node.raft.propose([bytes('x')]);
    const [ready] = node.take();
    node.raft.step(node.accept(2, 2));
    expect(node.status.commit).toBe(1);
    node.raft.persisted(ready?.persistToken ?? 0);
    expect(node.status.commit).toBe(2);
  });

  it('commits before its own write completes if followers form a majority (dissertation §10.2.1)', () => {
    const node = settled();
    node.raft.propose([bytes('x')]);
    node.take();
    for (const from of [2, 3]) node.raft.step(node.accept(from, 2));
    expect(node.status.commit).toBe(2);
    expect(node.take().flatMap((each) => each.committed.map((one) => one.index))).toEqual([2]);
  });

  it('does not count learners', () => {
    const membership = { voters: [1, 2, 3].map(id), outgoing: [], learners: [id(4)] };
    const node = settled({ membership });
    node.raft.propose([bytes('x')]);
    expect(only(node.flush(), 'appendRequest').map((each) => each.to)).toEqual([2, 3]);
    node.step(node.accept(4, 2));
    expect(node.status.commit).toBe(1);
  });

  it('commits entries from earlier terms only together with one from its own term (§5.4.2, figure 8)', () => {
    const node = new TestNode({ log: logOf(1, 2), term: 3 });
    node.lead(2);
    expect(node.status).toMatchObject({ term: 4, lastIndex: 3 });
    for (const from of [2, 3]) node.step(node.accept(from, 2));
    expect(node.status.commit).toBe(0);
    node.step(node.accept(2, 3));
    expect(node.status.commit).toBe(3);
  });

  it('sends a new commit index to followers without waiting for the next entry', () => {
    const node = settled();
    node.raft.propose([bytes('x')]);
    node.flush();
    const sent = only(node.step(node.accept(2, 2)), 'appendRequest');
    expect(sent.map((each) => [each.to, each.commit, each.entries.length, each.quiet])).toEqual([
      [2, 2, 0, true],
      [3, 2, 0, true],
    ]);
    expect(node.step(node.accept(2, 2))).toEqual([]);
  });

  it('delivers committed entries in order, in batches of about one message', () => {
    const node = settled({ options: { appendBytes: 10 } });
    node.raft.propose(['12345', '12345', '12345', '12345', '12345'].map(bytes));
    node.take();
    for (const from of [2, 3]) node.raft.step(node.accept(from, 6));
    const committed = node.take().map((each) => each.committed.map((one) => one.index));
    expect(committed.filter((each) => each.length > 0)).toEqual([[2, 3], [4, 5], [6]]);
  });

  it('probes with one message at a time until it finds the match index', () => {
    const node = new TestNode({ log: logOf(1, 1, 1), term: 1 });
    expect(only(node.lead(2), 'appendRequest', 3)).toMatchObject([{ prevIndex: 3, entries: [{ index: 4 }] }]);
    node.raft.propose([bytes('x')]);
    expect(only(node.flush(), 'appendRequest', 3)).toEqual([]);
    expect(one(node.step(rejection(node, 3, 3, 1, 1)), 'appendRequest', 3)).toMatchObject({ prevIndex: 1 });
    node.step(node.accept(3, 5));
    node.raft.propose([bytes('y')]);
    expect(one(node.flush(), 'appendRequest', 3)).toMatchObject({ prevIndex: 5, entries: [{ index: 6 }] });
  });

  it('skips an entire term that the follower cannot have (§5.3)', () => {
    // The follower's log ends in term 1, so none of the leader's term 3 entries can match.
    const node = new TestNode({ log: logOf(1, 1, 3, 3, 3, 3), term: 3 });
    node.lead(2);
    expect(one(node.step(rejection(node, 3, 6, 5, 1)), 'appendRequest', 3)).toMatchObject({
      prevIndex: 2,
      prevTerm: 1,
    });
  });

  it('ignores stale and duplicate rejections', () => {
    const node = settled();
    node.raft.propose([bytes('x')]);
    node.flush();
    expect(node.step(rejection(node, 2, 1, 0, 0))).toEqual([]);
    const probing = new TestNode({ log: logOf(1, 1, 1), term: 1 });
    probing.lead(2);
    probing.step(rejection(probing, 3, 3, 1, 1));
    expect(probing.step(rejection(probing, 3, 3, 1, 1))).toEqual([]);
  });

  it('resends from the match index after a lost append', () => {
    const node = settled();
    node.raft.propose([bytes('lost')]);
    node.flush();
    node.raft.propose([bytes('next')]);
    node.flush();
    const again = one(node.step(rejection(node, 2, 2, 1, 1)), 'appendRequest', 2);
    expect(again.entries.map((each) => each.index)).toEqual([2, 3]);
  });

  it('checks for a lost append after a heartbeat reply', () => {
    const node = settled();
    node.raft.propose([bytes('lost')]);
    node.flush();
    const [check] = only(
      node.step(node.from('heartbeatReply', 2, { readRound: 0, recovering: false })),
      'appendRequest',
      2,
    );
    expect(check).toMatchObject({ prevIndex: 2, entries: [] });
    const probing = new TestNode();
    probing.lead(2);
    expect(
      only(probing.step(probing.from('heartbeatReply', 3, { readRound: 0, recovering: false })), 'appendRequest', 3),
    ).toHaveLength(1);
  });

  it("caps the commit index in heartbeats at the follower's match index (§5.3)", () => {
    const node = settled();
    node.raft.propose([bytes('x'), bytes('y')]);
    node.flush();
    node.step(node.accept(2, 3));
    node.tick(2);
    expect(only(node.flush(), 'heartbeat').map((each) => [each.to, each.commit])).toEqual([
      [2, 3],
      [3, 1],
    ]);
  });

  it('probes a follower again after it reconnects', () => {
    const node = settled();
    node.raft.propose([bytes('x')]);
    node.flush();
    node.raft.peerConnected(id(2));
    const sent = node.flush();
    expect(one(sent, 'heartbeat')).toMatchObject({ to: 2, commit: 0 });
    expect(one(sent, 'appendRequest')).toMatchObject({ to: 2, prevIndex: 1, entries: [{ index: 2 }] });
  });

  it('loads entries from disk with one load per follower, including the previous entry if its term is unknown', () => {
    const log = logOf(1, 1, 2, 2, 2, 2);
    const node = new TestNode({ log, tail: log.slice(4), term: 2, commit: 4, applied: 4 });
    node.lead(2);
    node.raft.step(rejection(node, 3, 6, 2, 1));
    const [ready] = node.take();
    const wanted = ready?.entriesWanted[0];
    expect(wanted).toMatchObject({ for: 3, first: 2, last: 4 });
    node.step(node.from('heartbeatReply', 3, { readRound: 0, recovering: false }));
    expect(node.take()).toEqual([]);
    if (!wanted) throw new Error('nothing wanted');
    node.raft.entriesLoaded({ ...wanted }, log.slice(1, 4));
    expect(node.take()).toEqual([]);
    node.raft.entriesLoaded(wanted, log.slice(1, 4));
    expect(one(node.flush(), 'appendRequest', 3)).toMatchObject({
      prevIndex: 2,
      prevTerm: 1,
      entries: [{ index: 3 }, { index: 4 }],
    });
    const next = one(node.step(node.accept(3, 4)), 'appendRequest', 3);
    expect(next).toMatchObject({ prevIndex: 4, prevTerm: 2, entries: [{ index: 5 }, { index: 6 }, { index: 7 }] });
  });

  it('continues loading if only the previous entry fit in the size limit', () => {
    const log = logOf(1, 1, 2, 2, 2, 2);
    const node = new TestNode({ log, tail: log.slice(4), term: 2, commit: 4, applied: 4 });
    node.lead(2);
    node.raft.step(rejection(node, 3, 6, 2, 1));
    const first = node.take()[0]?.entriesWanted[0];
    if (!first) throw new Error('nothing wanted');
    node.raft.entriesLoaded(first, log.slice(1, 2));
    const second = node.take()[0]?.entriesWanted[0];
    expect(second).toMatchObject({ for: 3, first: 3, last: 4 });
    if (!second) throw new Error('nothing wanted');
    node.raft.entriesLoaded(second, log.slice(2, 3));
    expect(one(node.flush(), 'appendRequest', 3)).toMatchObject({ prevIndex: 2, prevTerm: 1, entries: [{ index: 3 }] });
  });

  it('drops entries that were loaded in an earlier term', () => {
    const log = logOf(1, 1, 2, 2, 2, 2);
    const node = new TestNode({ log, tail: log.slice(4), term: 2, commit: 4, applied: 4 });
    node.lead(2);
    node.raft.step(rejection(node, 3, 6, 2, 1));
    const wanted = node.take()[0]?.entriesWanted[0];
    if (!wanted) throw new Error('nothing wanted');
    node.step(node.append({ from: id(2), term: inTerm(9), prevIndex: at(4), prevTerm: inTerm(2), commit: at(4) }));
    node.raft.entriesLoaded(wanted, log.slice(1, 4));
    expect(node.flush()).toEqual([]);
  });
});

describe('follower', () => {
  const follower = (setup: ConstructorParameters<typeof TestNode>[0] = {}) => new TestNode({ term: 1, ...setup });

  it('acknowledges only persisted entries (§5.3: before responding)', () => {
    const node = follower();
    node.raft.step(node.append({ entries: [entry(1, 1), entry(2, 1)] }));
    const [ready] = node.take();
    expect(ready?.entries.map((each) => each.index)).toEqual([1, 2]);
    expect(ready?.messages).toEqual([]);
    expect(one(ready?.messagesAfterPersist ?? [], 'appendReply')).toMatchObject({ rejected: false, index: 2 });
  });

  it('acknowledges a duplicate append after the in-flight write, or immediately if already persisted', () => {
    const node = follower();
    const append = node.append({ entries: [entry(1, 1), entry(2, 1)] });
    node.raft.step(append);
    const [ready] = node.take();
    node.raft.step(append);
    expect(node.take().flatMap((each) => [...each.messages, ...each.messagesAfterPersist])).toEqual([]);
    node.raft.persisted(ready?.persistToken ?? 0);
    expect(one(node.flush(), 'appendReply').index).toBe(2);
    node.raft.step(append);
    const [again] = node.take();
    expect([again?.entries, again?.persistToken]).toEqual([[], undefined]);
    expect(one(again?.messages ?? [], 'appendReply').index).toBe(2);
  });

  it('does not acknowledge until the term is persisted', () => {
    const node = follower({ log: logOf(1), commit: 1 });
    node.raft.step(node.append({ term: inTerm(2), prevIndex: at(1), prevTerm: inTerm(1), commit: at(1) }));
    const [ready] = node.take();
    expect([ready?.messages, ready?.hardState?.term]).toEqual([[], 2]);
    expect(one(ready?.messagesAfterPersist ?? [], 'appendReply')).toMatchObject({ term: 2, index: 1 });
  });

  it("does not acknowledge the old leader's entries to a new leader", () => {
    const node = follower();
    node.raft.step(node.append({ entries: [entry(1, 1), entry(2, 1)] }));
    node.raft.step(node.append({ from: id(3), term: inTerm(2) }));
    expect(only(node.flush(), 'appendReply')).toMatchObject([{ to: 3, term: 2, rejected: false, index: 0 }]);
  });

  it('coalesces the acknowledgments of several appends in one Ready', () => {
    const node = follower();
    node.raft.step(node.append({ entries: [entry(1, 1)] }));
    node.raft.step(node.append({ prevIndex: at(1), prevTerm: inTerm(1), entries: [entry(2, 1)] }));
    node.raft.step(node.append({ entries: [entry(1, 1)] }));
    expect(one(node.flush(), 'appendReply').index).toBe(2);
  });

  // The follower logs from figure 7. The leader's log is 1 1 1 4 4 5 5 6 6 6, and it appends entry 11 in term 8.
  const leaderLog = logOf(1, 1, 1, 4, 4, 5, 5, 6, 6, 6);
  it.each([
    ['a', [1, 1, 1, 4, 4, 5, 5, 6, 6]],
    ['b', [1, 1, 1, 4]],
    ['c', [1, 1, 1, 4, 4, 5, 5, 6, 6, 6, 6]],
    ['d', [1, 1, 1, 4, 4, 5, 5, 6, 6, 6, 7, 7]],
    ['e', [1, 1, 1, 4, 4, 4, 4]],
    ['f', [1, 1, 1, 2, 2, 2, 3, 3, 3, 3, 3]],
  ])("%s of figure 7 converges to the leader's log with at most one message per term (§5.3)", (_, terms) => {
    const leader = new TestNode({ me: 2, log: leaderLog, term: 7 });
    const peer = new TestNode({ me: 1, log: logOf(...terms), term: 7 });
    let toPeer = only(leader.lead(3), 'appendRequest', 1);
    let rounds = 0;
    while (toPeer.length > 0 && rounds < 20) {
      rounds++;
      const replies = toPeer.flatMap((message) => only(peer.step(message), 'appendReply'));
      toPeer = replies.flatMap((message) => only(leader.step(message), 'appendRequest', 1));
    }
    expect(peer.raft.tailAfter(at(0))).toEqual(leader.raft.tailAfter(at(0)));
    expect(rounds).toBeLessThanOrEqual(5);
  });

  it('rejects a mismatched append with a hint that skips an entire term (§5.3)', () => {
    const node = follower({ log: logOf(1, 1, 2, 2, 2, 2), term: 3 });
    const short = node.append({ prevIndex: at(9), prevTerm: inTerm(3) });
    expect(one(node.step(short), 'appendReply')).toMatchObject({
      rejected: true,
      index: 9,
      hintIndex: 6,
      hintTerm: 2,
    });
    const conflict = node.append({ prevIndex: at(5), prevTerm: inTerm(1) });
    expect(one(node.step(conflict), 'appendReply')).toMatchObject({ index: 5, hintIndex: 2, hintTerm: 1 });
  });

  it('removes conflicting entries and all after them (§5.3)', () => {
    const node = follower({ log: logOf(1, 1, 1, 1), term: 2 });
    node.raft.step(node.append({ prevIndex: at(1), prevTerm: inTerm(1), entries: [entry(2, 1), entry(3, 2)] }));
    const [ready] = node.take();
    expect(ready?.entries).toMatchObject([{ index: 3, term: 2 }]);
    expect(node.status.lastIndex).toBe(3);
  });

  it('removes nothing when an old append arrives late (§5.3: only if they conflict)', () => {
    const node = follower({ log: logOf(1, 1, 1, 1), term: 1 });
    node.step(node.append({ prevIndex: at(1), prevTerm: inTerm(1), entries: [entry(2, 1)] }));
    expect(node.status.lastIndex).toBe(4);
    expect(one(node.step(node.append({ entries: [] })), 'appendReply').index).toBe(0);
    expect(node.status.lastIndex).toBe(4);
  });

  it('does not count an in-flight write for entries that were overwritten and appended again', () => {
    const node = follower();
    node.raft.step(node.append({ entries: [entry(1, 1), entry(2, 1)] }));
    const [first] = node.take();
    node.raft.step(node.append({ from: id(3), term: inTerm(2), entries: [entry(1, 2)] }));
    node.take();
    node.raft.step(node.append({ term: inTerm(3), entries: [entry(1, 1), entry(2, 1)] }));
    node.take();
    node.raft.persisted(first?.persistToken ?? 0);
    const replies = only(node.flush(), 'appendReply');
    expect(replies.filter((each) => each.term === 3)).toEqual([]);
  });

  it('caps its commit index at the last entry received (§5.3, figure 2)', () => {
    const node = follower({ log: logOf(1, 1, 1, 1), term: 1 });
    node.step(node.append({ commit: at(4), entries: [entry(1, 1), entry(2, 1)] }));
    expect(node.status.commit).toBe(2);
    node.step(node.from('heartbeat', 2, { commit: at(3), readRound: 0, replicated: at(0) }));
    expect(node.status.commit).toBe(3);
    node.step(node.from('heartbeat', 2, { commit: at(1), readRound: 0, replicated: at(0) }));
    expect(node.status.commit).toBe(3);
  });

  it('replies to a commit-only append only if the logs do not match', () => {
    const node = follower({ log: logOf(1, 1), term: 1 });
    const news = { prevIndex: at(2), prevTerm: inTerm(1), commit: at(2), quiet: true };
    expect(node.step(node.append(news))).toEqual([]);
    expect(node.status.commit).toBe(2);
    expect(node.step(node.append({ ...news, prevIndex: at(1) }))).toEqual([]);
    const reply = one(node.step(node.append({ ...news, prevIndex: at(3), commit: at(3) })), 'appendReply');
    expect(reply).toMatchObject({ rejected: true, index: 3 });
  });

  it('replies to an append below its commit index with the commit index', () => {
    const node = follower({ log: logOf(1, 1, 1), term: 1, commit: 3 });
    const reply = one(node.step(node.append({ entries: [entry(1, 1)] })), 'appendReply');
    expect(reply).toMatchObject({ rejected: false, index: 3 });
  });

  it('never overwrites a committed entry (§5.4.3)', () => {
    const node = follower({ log: logOf(1, 1), term: 2, commit: 2 });
    const wrong = node.append({ term: inTerm(3), entries: [entry(1, 3), entry(2, 3), entry(3, 3)], commit: at(3) });
    node.step(wrong);
    expect(node.raft.tailAfter(at(0))).toEqual(logOf(1, 1));
  });

  it('rejects appends from earlier terms with its current term (§5.1)', () => {
    const node = follower({ log: logOf(1), term: 5 });
    const reply = one(node.step(node.append({ term: inTerm(4), entries: [entry(1, 4)] })), 'appendReply');
    expect(reply).toMatchObject({ rejected: true, term: 5 });
    expect(node.raft.tailAfter(at(0))).toMatchObject([{ term: 1 }]);
  });

  it('stores membership entries', () => {
    const node = follower();
    node.step(node.append({ entries: [membershipEntry(1, 1, voters(1, 2))], commit: at(1) }));
    expect(node.raft.tailAfter(at(0))).toMatchObject([{ kind: 'membership' }]);
  });
});
