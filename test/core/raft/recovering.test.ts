/** A member that lost its data takes part in elections only after it has recovered enough to do so safely. */
import { describe, expect, it } from 'vitest';
import { DivergedLog, termAfterLoss } from '../../../src/core/raft/accepted-loss.js';
import type { RaftMessage } from '../../../src/core/raft/types.js';
import { at, entry, id, inTerm, Lone, membershipEntry, meta, one, only, type Setup, voters } from './harness.js';

const lost = (): Lone => new Lone({ recovering: true });

const ask = (lone: Lone, from: number, term: number) =>
  lone.from('voteRequest', from, { term: inTerm(term), lastIndex: at(99), lastTerm: inTerm(99), transfer: true });

/** Delivers a heartbeat from the leader and returns the sent messages. */
const beat = (lone: Lone, term: number = lone.status.term, leader = 2) =>
  lone.step(lone.from('heartbeat', leader, { term: inTerm(term), commit: at(0), readRound: 0, replicated: at(0) }));

/** Completes the member's read index request with the given commit index. */
function answer(lone: Lone, index: number): void {
  lone.tick(10);
  const { token } = one(beat(lone), 'readIndexRequest');
  lone.step(lone.from('readIndexReply', 2, { token, index: at(index), refused: false }));
}

const kinds = (messages: readonly RaftMessage[]) => messages.map(({ kind }) => kind);

describe('a recovering member', () => {
  it('grants no vote and no pre-vote, and does not campaign', () => {
    const lone = lost();
    expect(only(lone.timeOut(), 'preVoteRequest')).toEqual([]);
    expect(one(lone.step(ask(lone, 2, 1)), 'voteReply').granted).toBe(false);
    const preVote = lone.from('preVoteRequest', 2, { term: inTerm(5), lastIndex: at(9), lastTerm: inTerm(4) });
    expect(one(lone.step(preVote), 'preVoteReply').granted).toBe(false);
  });

  it('records the current leader as its vote for the term', () => {
    const lone = lost();
    lone.raft.step(lone.append({ term: inTerm(4), commit: at(3), prevIndex: at(9), prevTerm: inTerm(4) }));
    expect(lone.take()[0]?.hardState).toMatchObject({ term: 4, votedFor: 2 });
  });

  it('keeps a surviving vote even if another member was elected', () => {
    const lone = new Lone({ recovering: true, term: 4, votedFor: 1 });
    lone.raft.step(lone.append({ term: inTerm(4), prevIndex: at(9), prevTerm: inTerm(4) }));
    expect(lone.take().map(({ hardState }) => hardState?.votedFor ?? 1)).not.toContain(2);
    lone.raft.step(lone.append({ term: inTerm(5), prevIndex: at(9), prevTerm: inTerm(4) }));
    expect(lone.take()[0]?.hardState).toMatchObject({ term: 5, votedFor: 2 });
  });

  it('requests a read index after telling the leader that it is recovering', () => {
    const lone = lost();
    expect(kinds(beat(lone))).toEqual(['heartbeatReply', 'readIndexRequest']);
    // The read index request is still pending.
    expect(kinds(beat(lone))).toEqual(['heartbeatReply']);
    lone.tick(10);
    expect(kinds(beat(lone))).toEqual(['heartbeatReply', 'readIndexRequest']);
    expect(kinds(beat(lone, 5, 3))).toEqual(['heartbeatReply', 'readIndexRequest']);
  });

  it('recovers once it has persisted the log up to the read index', () => {
    const lone = lost();
    const entries = [entry(1, 1), entry(2, 4), entry(3, 4)];
    lone.step(lone.append({ term: inTerm(4), commit: at(5), entries: entries.slice(0, 2) }));
    answer(lone, 3);
    expect(lone.status.recovering).toBe(true);
    lone.raft.step(lone.append({ commit: at(5), prevIndex: at(2), prevTerm: inTerm(4), entries: entries.slice(2) }));
    const [ready] = lone.take();
    expect(lone.status.recovering).toBe(true);
    lone.raft.persisted(ready?.persistToken ?? 0);
    expect(lone.status.recovering).toBe(false);
    expect(lone.take()[0]?.statusChanged).toBe(true);
    expect(one(lone.step(ask(lone, 3, 5)), 'voteReply').granted).toBe(true);
  });

  it('does not recover through a leader that cannot confirm its quorum', () => {
    const lone = lost();
    lone.step(lone.append({ term: inTerm(4), commit: at(2), entries: [entry(1, 4), entry(2, 4)] }));
    const { token } = one(beat(lone), 'readIndexRequest');
    lone.step(lone.from('readIndexReply', 2, { token, index: at(0), refused: true }));
    // A reply meant for an earlier incarnation of this member.
    lone.step(lone.from('readIndexReply', 2, { token: token + 1, index: at(1), refused: false }));
    expect(lone.status).toMatchObject({ recovering: true, commit: 2 });
    expect(kinds(beat(lone))).toContain('readIndexRequest');
  });

  it('acknowledges only entries that are already committed', () => {
    const lone = lost();
    const entries = [entry(1, 4), entry(2, 4), entry(3, 4)];
    const first = lone.step(lone.append({ term: inTerm(4), commit: at(1), entries }));
    expect(one(first, 'appendReply').index).toBe(1);
    const news = lone.append({ commit: at(2), prevIndex: at(3), prevTerm: inTerm(4), quiet: true });
    expect(one(lone.step(news), 'appendReply').index).toBe(2);
  });

  it('waits, with five voters, until any candidate it may have voted for has timed out', () => {
    const lone = new Lone({ recovering: true, membership: voters(1, 2, 3, 4, 5) });
    lone.step(lone.append({ term: inTerm(4), commit: at(1), entries: [entry(1, 4)] }));
    answer(lone, 1);
    expect(lone.status.recovering).toBe(true);
    lone.tick(30);
    beat(lone);
    expect(lone.status.recovering).toBe(false);
  });

  it('reports that it is recovering until the recovery is persisted', () => {
    const lone = lost();
    const says = () => one(beat(lone), 'heartbeatReply').recovering;
    lone.step(lone.append({ term: inTerm(4), commit: at(2), entries: [entry(1, 4), entry(2, 4)] }));
    const { token } = one(beat(lone), 'readIndexRequest');
    lone.raft.step(lone.from('readIndexReply', 2, { token, index: at(2), refused: false }));
    const [recovered] = lone.take();
    expect(lone.status.recovering).toBe(false);
    expect(recovered).toMatchObject({ hardState: { recovering: false }, hardStateOptional: false });
    expect(says()).toBe(true);
    lone.raft.persisted(recovered?.persistToken ?? 0);
    expect(says()).toBe(false);
  });

  it('recovers from a Raft snapshot', () => {
    const lone = lost();
    beat(lone, 4);
    answer(lone, 7);
    lone.raft.snapshotReceived(id(2), inTerm(4), meta(8, 4));
    const [ready] = lone.take();
    expect(lone.status.recovering).toBe(true);
    lone.raft.persisted(ready?.persistToken ?? 0);
    expect(lone.status.recovering).toBe(false);
  });

  it('does not confirm read rounds and ignores the commit index in heartbeats', () => {
    const lone = lost();
    const reply = one(
      lone.step(lone.from('heartbeat', 2, { commit: at(9), readRound: 7, replicated: at(0) })),
      'heartbeatReply',
    );
    expect(reply.readRound).toBe(0);
    expect(lone.status).toMatchObject({ commit: 0, recovering: true });
  });
});

describe('a leader', () => {
  const led = (): Lone => {
    const lone = new Lone();
    lone.lead(2);
    lone.step(lone.accept(2, 1));
    lone.raft.propose([Buffer.from('x')]);
    lone.flush();
    return lone;
  };
  const recovers = (lone: Lone, from: number, recovering: boolean) =>
    lone.step(lone.from('heartbeatReply', from, { readRound: 0, recovering }));

  it('ignores acknowledgments from a recovering member, including delayed ones', () => {
    const lone = led();
    recovers(lone, 3, true);
    lone.step(lone.accept(3, 2));
    expect(lone.status.commit).toBe(1);
    recovers(lone, 3, false);
    expect(lone.status.commit).toBe(1);
    lone.step(lone.accept(3, 2));
    expect(lone.status.commit).toBe(2);
  });

  it('steps down if all responding followers are recovering', () => {
    const lone = led();
    for (let i = 0; i < 12; i++) {
      recovers(lone, 2, true);
      recovers(lone, 3, true);
      lone.tick();
    }
    expect(lone.status.role).toBe('follower');
  });

  it('is not elected with a vote from before the voter reconnected, until the vote is repeated', () => {
    const lone = new Lone({ membership: voters(1, 2, 3, 4, 5) });
    lone.timeOut();
    const requestTerm = inTerm(lone.status.term + 1);
    for (const from of [2, 3]) lone.step(lone.from('preVoteReply', from, { granted: true, requestTerm }));
    lone.step(lone.from('voteReply', 2, { granted: true }));
    lone.raft.peerConnected(id(2));
    expect(only(lone.flush(), 'voteRequest', 2)).toHaveLength(1);
    lone.step(lone.from('voteReply', 3, { granted: true }));
    expect(lone.status.role).toBe('candidate');
    lone.step(lone.from('voteReply', 2, { granted: true }));
    expect(lone.status.role).toBe('leader');
  });
});

it('a leader discards the acknowledgments of a follower that reconnects, until they are repeated', () => {
  const lone = new Lone();
  lone.lead(2);
  lone.step(lone.accept(2, 1));
  lone.raft.propose([Buffer.from('x')]);
  const [ready] = lone.take();
  lone.raft.step(lone.accept(3, 2));
  lone.raft.peerConnected(id(3));
  lone.raft.persisted(ready?.persistToken ?? 0);
  expect(lone.status.commit).toBe(1);
  lone.flush();
  lone.step(lone.from('appendReply', 3, { rejected: true, index: at(2), hintIndex: at(0), hintTerm: inTerm(0) }));
  lone.step(lone.accept(3, 2));
  expect(lone.status.commit).toBe(2);
});

describe('after data loss was accepted', () => {
  const entries = [entry(1, 1), entry(2, 1), entry(3, 1)];
  const accepted = (last: number, setup: Setup = {}): Lone =>
    new Lone({ log: entries.slice(0, last), commit: last, term: termAfterLoss(inTerm(1)), ...setup });
  const agree = (lone: Lone, from: number, granted: boolean) =>
    lone.step(lone.from('preVoteReply', from, { granted, requestTerm: inTerm(lone.status.term + 1) }));

  it('a member campaigns only after a discovery period and a unanimous pre-vote, or after a timeout', () => {
    const lone = accepted(2);
    lone.timeOut();
    for (const from of [2, 3]) agree(lone, from, true);
    expect(lone.status.role).toBe('preCandidate');
    lone.tick(100);
    lone.timeOut();
    agree(lone, 2, true);
    expect(lone.status.role).toBe('preCandidate');
    agree(lone, 3, true);
    expect(lone.status.role).toBe('candidate');

    const late = accepted(2);
    late.tick(300);
    late.timeOut();
    agree(late, 2, true);
    expect(late.status.role).toBe('candidate');
  });

  it('a sole voter becomes leader after hearing from no other member for a while', () => {
    const lone = accepted(2, { membership: voters(1) });
    lone.tick(99);
    expect(lone.status.role).toBe('preCandidate');
    lone.tick(21);
    lone.flush();
    expect(lone.status.role).toBe('leader');
  });

  it.each<[string, (lone: Lone) => RaftMessage]>([
    ['campaigns', (lone) => lone.from('preVoteRequest', 2, { term: inTerm(2), lastIndex: at(3), lastTerm: inTerm(1) })],
    ['leads', (lone) => lone.from('heartbeat', 2, { term: inTerm(1), commit: at(0), readRound: 0, replicated: at(0) })],
  ])(
    'a sole voter according to its own log does not lead alone if another member %s, and votes for that member',
    (_does, message) => {
      const lone = accepted(2, { membership: voters(1) });
      lone.step(message(lone));
      lone.tick(1_000);
      lone.flush();
      expect(lone.status).toMatchObject({ role: 'preCandidate', hasUnknownVoters: true });
      const { term } = lone.status;
      const wishes = { term: inTerm(term + 1), lastIndex: at(3), lastTerm: inTerm(1) };
      expect(one(lone.step(lone.from('preVoteRequest', 2, wishes)), 'preVoteReply').granted).toBe(true);
      const wanted = lone.from('voteRequest', 2, { ...wishes, transfer: false });
      expect(one(lone.step(wanted), 'voteReply').granted).toBe(true);
      lone.step(
        lone.append({
          term: wishes.term,
          entries: [membershipEntry(3, 1, voters(1, 2))],
          prevIndex: at(2),
          prevTerm: inTerm(1),
        }),
      );
      expect(lone.status.hasUnknownVoters).toBe(false);
    },
  );

  it('a candidate with a shorter log does not stop a sole voter from leading', () => {
    const lone = accepted(2, { membership: voters(1) });
    lone.step(lone.from('preVoteRequest', 2, { term: inTerm(2), lastIndex: at(1), lastTerm: inTerm(1) }));
    lone.tick(120);
    lone.flush();
    expect(lone.status.role).toBe('leader');
  });

  it('a member with a longer log than the first leader acknowledges only the common prefix and halts on divergence', () => {
    const lone = accepted(3);
    const term = inTerm(lone.status.term + 1);
    const shared = lone.append({ term, prevIndex: at(1), prevTerm: inTerm(1), commit: at(1) });
    expect(one(lone.step(shared), 'appendReply').index).toBe(1);
    const other = entry(3, term);
    const differing = lone.append({ term, prevIndex: at(2), prevTerm: inTerm(1), entries: [other] });
    expect(() => lone.raft.step(differing)).toThrow(DivergedLog);
  });

  describe('a late member that has trimmed the entries the others lost', () => {
    const late = () => new Lone({ start: meta(50, 1), log: [entry(51, 1)], term: 1, commit: 51 });
    const term = inTerm(termAfterLoss(inTerm(1)) + 1);

    it('acknowledges the common prefix and halts at the first entry of the new leader', () => {
      const lone = late();
      const shared = lone.append({ term, prevIndex: at(19), prevTerm: inTerm(1), entries: [entry(20, 1)] });
      expect(one(lone.step(shared), 'appendReply').index).toBe(20);
      const other = lone.append({ term, prevIndex: at(20), prevTerm: inTerm(1), entries: [entry(21, term)] });
      expect(() => lone.raft.step(other)).toThrow(DivergedLog);
    });

    it('halts on a snapshot from the new leader that ends before its own log', () => {
      expect(() => late().raft.snapshotReceived(id(2), term, meta(30, term))).toThrow(DivergedLog);
    });
  });
});
