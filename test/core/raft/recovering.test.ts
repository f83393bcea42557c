/** A member that lost its data takes part in elections only after it has recovered enough to do so safely. */
import { describe, expect, it } from 'vitest';
import { DivergedLog, termAfterLoss } from '../../../src/core/raft/accepted-loss.js';
import type { RaftMessage } from '../../../src/core/raft/types.js';
import { at, entry, id, inTerm, membershipEntry, meta, one, only, type Setup, TestNode, voters } from './harness.js';

const lost = (): TestNode => new TestNode({ recovering: true });

const ask = (node: TestNode, from: number, term: number) =>
  node.from('voteRequest', from, { term: inTerm(term), lastIndex: at(99), lastTerm: inTerm(99), transfer: true });

/** Delivers a heartbeat from the leader and returns the sent messages. */
const beat = (node: TestNode, term: number = node.status.term, leader = 2) =>
  node.step(node.from('heartbeat', leader, { term: inTerm(term), commit: at(0), readRound: 0, replicated: at(0) }));

/** Completes the member's read index request with the given commit index. */
function replyWithReadIndex(node: TestNode, index: number): void {
  node.tick(10);
  const { token } = one(beat(node), 'readIndexRequest');
  node.step(node.from('readIndexReply', 2, { token, index: at(index), refused: false }));
}

const kinds = (messages: readonly RaftMessage[]) => messages.map(({ kind }) => kind);

describe('a recovering member', () => {
  it('grants no vote and no pre-vote, and does not campaign', () => {
    const node = lost();
    expect(only(node.timeOut(), 'preVoteRequest')).toEqual([]);
    expect(one(node.step(ask(node, 2, 1)), 'voteReply').granted).toBe(false);
    const preVote = node.from('preVoteRequest', 2, { term: inTerm(5), lastIndex: at(9), lastTerm: inTerm(4) });
    expect(one(node.step(preVote), 'preVoteReply').granted).toBe(false);
  });

  it('records the current leader as its vote for the term', () => {
    const node = lost();
    node.raft.step(node.append({ term: inTerm(4), commit: at(3), prevIndex: at(9), prevTerm: inTerm(4) }));
    expect(node.take()[0]?.hardState).toMatchObject({ term: 4, votedFor: 2 });
  });

  it('keeps a surviving vote even if another member was elected', () => {
    const node = new TestNode({ recovering: true, term: 4, votedFor: 1 });
    node.raft.step(node.append({ term: inTerm(4), prevIndex: at(9), prevTerm: inTerm(4) }));
    expect(node.take().map(({ hardState }) => hardState?.votedFor ?? 1)).not.toContain(2);
    node.raft.step(node.append({ term: inTerm(5), prevIndex: at(9), prevTerm: inTerm(4) }));
    expect(node.take()[0]?.hardState).toMatchObject({ term: 5, votedFor: 2 });
  });

  it('requests a read index after telling the leader that it is recovering', () => {
    const node = lost();
    expect(kinds(beat(node))).toEqual(['heartbeatReply', 'readIndexRequest']);
    // The read index request is still pending.
    expect(kinds(beat(node))).toEqual(['heartbeatReply']);
    node.tick(10);
    expect(kinds(beat(node))).toEqual(['heartbeatReply', 'readIndexRequest']);
    expect(kinds(beat(node, 5, 3))).toEqual(['heartbeatReply', 'readIndexRequest']);
  });

  it('recovers once it has persisted the log up to the read index', () => {
    const node = lost();
    const entries = [entry(1, 1), entry(2, 4), entry(3, 4)];
    node.step(node.append({ term: inTerm(4), commit: at(5), entries: entries.slice(0, 2) }));
    replyWithReadIndex(node, 3);
    expect(node.status.recovering).toBe(true);
    node.raft.step(node.append({ commit: at(5), prevIndex: at(2), prevTerm: inTerm(4), entries: entries.slice(2) }));
    const [ready] = node.take();
    expect(node.status.recovering).toBe(true);
    node.raft.persisted(ready?.persistToken ?? 0);
    expect(node.status.recovering).toBe(false);
    expect(node.take()[0]?.statusChanged).toBe(true);
    expect(one(node.step(ask(node, 3, 5)), 'voteReply').granted).toBe(true);
  });

  it('does not recover through a leader that cannot confirm its quorum', () => {
    const node = lost();
    node.step(node.append({ term: inTerm(4), commit: at(2), entries: [entry(1, 4), entry(2, 4)] }));
    const { token } = one(beat(node), 'readIndexRequest');
    node.step(node.from('readIndexReply', 2, { token, index: at(0), refused: true }));
    // A reply meant for an earlier incarnation of this member.
    node.step(node.from('readIndexReply', 2, { token: token + 1, index: at(1), refused: false }));
    expect(node.status).toMatchObject({ recovering: true, commit: 2 });
    expect(kinds(beat(node))).toContain('readIndexRequest');
  });

  it('acknowledges only entries that are already committed', () => {
    const node = lost();
    const entries = [entry(1, 4), entry(2, 4), entry(3, 4)];
    const first = node.step(node.append({ term: inTerm(4), commit: at(1), entries }));
    expect(one(first, 'appendReply').index).toBe(1);
    const news = node.append({ commit: at(2), prevIndex: at(3), prevTerm: inTerm(4), quiet: true });
    expect(one(node.step(news), 'appendReply').index).toBe(2);
  });

  it('waits, with five voters, until any candidate it may have voted for has timed out', () => {
    const node = new TestNode({ recovering: true, membership: voters(1, 2, 3, 4, 5) });
    node.step(node.append({ term: inTerm(4), commit: at(1), entries: [entry(1, 4)] }));
    replyWithReadIndex(node, 1);
    expect(node.status.recovering).toBe(true);
    node.tick(30);
    beat(node);
    expect(node.status.recovering).toBe(false);
  });

  it('reports that it is recovering until the recovery is persisted', () => {
    const node = lost();
    const says = () => one(beat(node), 'heartbeatReply').recovering;
    node.step(node.append({ term: inTerm(4), commit: at(2), entries: [entry(1, 4), entry(2, 4)] }));
    const { token } = one(beat(node), 'readIndexRequest');
    node.raft.step(node.from('readIndexReply', 2, { token, index: at(2), refused: false }));
    const [recovered] = node.take();
    expect(node.status.recovering).toBe(false);
    expect(recovered).toMatchObject({ hardState: { recovering: false }, hardStateOptional: false });
    expect(says()).toBe(true);
    node.raft.persisted(recovered?.persistToken ?? 0);
    expect(says()).toBe(false);
  });

  it('recovers from a Raft snapshot', () => {
    const node = lost();
    beat(node, 4);
    replyWithReadIndex(node, 7);
    node.raft.snapshotReceived(id(2), inTerm(4), meta(8, 4));
    const [ready] = node.take();
    expect(node.status.recovering).toBe(true);
    node.raft.persisted(ready?.persistToken ?? 0);
    expect(node.status.recovering).toBe(false);
  });

  it('does not confirm read rounds and ignores the commit index in heartbeats', () => {
    const node = lost();
    const reply = one(
      node.step(node.from('heartbeat', 2, { commit: at(9), readRound: 7, replicated: at(0) })),
      'heartbeatReply',
    );
    expect(reply.readRound).toBe(0);
    expect(node.status).toMatchObject({ commit: 0, recovering: true });
  });
});

describe('a leader', () => {
  const led = (): TestNode => {
    const node = new TestNode();
    node.lead(2);
    node.step(node.accept(2, 1));
    node.raft.propose([Buffer.from('x')]);
    node.flush();
    return node;
  };
  const recovers = (node: TestNode, from: number, recovering: boolean) =>
    node.step(node.from('heartbeatReply', from, { readRound: 0, recovering }));

  it('ignores acknowledgments from a recovering member, including delayed ones', () => {
    const node = led();
    recovers(node, 3, true);
    node.step(node.accept(3, 2));
    expect(node.status.commit).toBe(1);
    recovers(node, 3, false);
    expect(node.status.commit).toBe(1);
    node.step(node.accept(3, 2));
    expect(node.status.commit).toBe(2);
  });

  it('steps down if all responding followers are recovering', () => {
    const node = led();
    for (let i = 0; i < 12; i++) {
      recovers(node, 2, true);
      recovers(node, 3, true);
      node.tick();
    }
    expect(node.status.role).toBe('follower');
  });

  it('is not elected with a vote from before the voter reconnected, until the vote is repeated', () => {
    const node = new TestNode({ membership: voters(1, 2, 3, 4, 5) });
    node.timeOut();
    const requestTerm = inTerm(node.status.term + 1);
    for (const from of [2, 3]) node.step(node.from('preVoteReply', from, { granted: true, requestTerm }));
    node.step(node.from('voteReply', 2, { granted: true }));
    node.raft.peerConnected(id(2));
    expect(only(node.flush(), 'voteRequest', 2)).toHaveLength(1);
    node.step(node.from('voteReply', 3, { granted: true }));
    expect(node.status.role).toBe('candidate');
    node.step(node.from('voteReply', 2, { granted: true }));
    expect(node.status.role).toBe('leader');
  });
});

it('a leader discards the acknowledgments of a follower that reconnects, until they are repeated', () => {
  const node = new TestNode();
  node.lead(2);
  node.step(node.accept(2, 1));
  node.raft.propose([Buffer.from('x')]);
  const [ready] = node.take();
  node.raft.step(node.accept(3, 2));
  node.raft.peerConnected(id(3));
  node.raft.persisted(ready?.persistToken ?? 0);
  expect(node.status.commit).toBe(1);
  node.flush();
  node.step(node.from('appendReply', 3, { rejected: true, index: at(2), hintIndex: at(0), hintTerm: inTerm(0) }));
  node.step(node.accept(3, 2));
  expect(node.status.commit).toBe(2);
});

describe('after data loss was accepted', () => {
  const entries = [entry(1, 1), entry(2, 1), entry(3, 1)];
  const accepted = (last: number, setup: Setup = {}): TestNode =>
    new TestNode({ log: entries.slice(0, last), commit: last, term: termAfterLoss(inTerm(1)), ...setup });
  const agree = (node: TestNode, from: number, granted: boolean) =>
    node.step(node.from('preVoteReply', from, { granted, requestTerm: inTerm(node.status.term + 1) }));

  it('a member campaigns only after a discovery period and a unanimous pre-vote, or after a timeout', () => {
    const node = accepted(2);
    node.timeOut();
    for (const from of [2, 3]) agree(node, from, true);
    expect(node.status.role).toBe('preCandidate');
    node.tick(100);
    node.timeOut();
    agree(node, 2, true);
    expect(node.status.role).toBe('preCandidate');
    agree(node, 3, true);
    expect(node.status.role).toBe('candidate');

    const late = accepted(2);
    late.tick(300);
    late.timeOut();
    agree(late, 2, true);
    expect(late.status.role).toBe('candidate');
  });

  it('a sole voter becomes leader after hearing from no other member for a while', () => {
    const node = accepted(2, { membership: voters(1) });
    node.tick(99);
    expect(node.status.role).toBe('preCandidate');
    node.tick(21);
    node.flush();
    expect(node.status.role).toBe('leader');
  });

  it.each<[string, (node: TestNode) => RaftMessage]>([
    ['campaigns', (node) => node.from('preVoteRequest', 2, { term: inTerm(2), lastIndex: at(3), lastTerm: inTerm(1) })],
    ['leads', (node) => node.from('heartbeat', 2, { term: inTerm(1), commit: at(0), readRound: 0, replicated: at(0) })],
  ])(
    'a sole voter according to its own log does not lead alone if another member %s, and votes for that member',
    (_does, message) => {
      const node = accepted(2, { membership: voters(1) });
      node.step(message(node));
      node.tick(1_000);
      node.flush();
      expect(node.status).toMatchObject({ role: 'preCandidate', hasUnknownVoters: true });
      const { term } = node.status;
      const fields = { term: inTerm(term + 1), lastIndex: at(3), lastTerm: inTerm(1) };
      expect(one(node.step(node.from('preVoteRequest', 2, fields)), 'preVoteReply').granted).toBe(true);
      const wanted = node.from('voteRequest', 2, { ...fields, transfer: false });
      expect(one(node.step(wanted), 'voteReply').granted).toBe(true);
      node.step(
        node.append({
          term: fields.term,
          entries: [membershipEntry(3, 1, voters(1, 2))],
          prevIndex: at(2),
          prevTerm: inTerm(1),
        }),
      );
      expect(node.status.hasUnknownVoters).toBe(false);
    },
  );

  it('a candidate with a shorter log does not stop a sole voter from leading', () => {
    const node = accepted(2, { membership: voters(1) });
    node.step(node.from('preVoteRequest', 2, { term: inTerm(2), lastIndex: at(1), lastTerm: inTerm(1) }));
    node.tick(120);
    node.flush();
    expect(node.status.role).toBe('leader');
  });

  it('a member with a longer log than the first leader acknowledges only the common prefix and halts on divergence', () => {
    const node = accepted(3);
    const term = inTerm(node.status.term + 1);
    const shared = node.append({ term, prevIndex: at(1), prevTerm: inTerm(1), commit: at(1) });
    expect(one(node.step(shared), 'appendReply').index).toBe(1);
    const other = entry(3, term);
    const differing = node.append({ term, prevIndex: at(2), prevTerm: inTerm(1), entries: [other] });
    expect(() => node.raft.step(differing)).toThrow(DivergedLog);
  });

  describe('a late member that has trimmed the entries the others lost', () => {
    const late = () => new TestNode({ start: meta(50, 1), log: [entry(51, 1)], term: 1, commit: 51 });
    const term = inTerm(termAfterLoss(inTerm(1)) + 1);

    it('acknowledges the common prefix and halts at the first entry of the new leader', () => {
      const node = late();
      const shared = node.append({ term, prevIndex: at(19), prevTerm: inTerm(1), entries: [entry(20, 1)] });
      expect(one(node.step(shared), 'appendReply').index).toBe(20);
      const other = node.append({ term, prevIndex: at(20), prevTerm: inTerm(1), entries: [entry(21, term)] });
      expect(() => node.raft.step(other)).toThrow(DivergedLog);
    });

    it('halts on a snapshot from the new leader that ends before its own log', () => {
      expect(() => late().raft.snapshotReceived(id(2), term, meta(30, term))).toThrow(DivergedLog);
    });
  });
});
