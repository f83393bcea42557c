/** Elections: Raft §5.2 and §5.4.1, dissertation §3.4 and §3.6. */
import { describe, expect, it } from 'vitest';
import { seededRandom } from '../../../src/base/random.js';
import { at, id, inTerm, Lone, logOf, one, only, voters } from './harness.js';

const ask = (lone: Lone, from: number, term: number, lastIndex = 0, lastTerm = 0, transfer = false) =>
  lone.from('voteRequest', from, {
    term: inTerm(term),
    lastIndex: at(lastIndex),
    lastTerm: inTerm(lastTerm),
    transfer,
  });

describe('election timeout', () => {
  it('is redrawn from [T, 2T) for every campaign (§5.2)', () => {
    const drawn = new Set<number>();
    const lone = new Lone({ options: { random: seededRandom(5), electionTicks: 10 } });
    for (let campaign = 0; campaign < 300; campaign++) {
      const rounds = lone.raft.state.preVoteRounds;
      let ticks = 0;
      do {
        lone.tick();
        ticks++;
      } while (lone.raft.state.preVoteRounds === rounds);
      drawn.add(ticks);
    }
    expect([...drawn].sort((a, b) => a - b)).toEqual([10, 11, 12, 13, 14, 15, 16, 17, 18, 19]);
  });

  it('is reset by every message from the leader (§5.2)', () => {
    const lone = new Lone({ term: 1 });
    for (let beat = 0; beat < 10; beat++) {
      lone.tick(9);
      lone.step(lone.from('heartbeat', 2, { commit: at(0), readRound: 0, replicated: at(0) }));
    }
    expect(lone.status).toMatchObject({ role: 'follower', term: 1, leader: 2 });
    expect(only(lone.timeOut(), 'preVoteRequest')).toHaveLength(2);
  });

  it('is not reset by a rejected vote request', () => {
    const lone = new Lone({ log: logOf(1, 1), term: 1 });
    let ticks = 0;
    while (lone.status.role === 'follower') {
      lone.step(ask(lone, 2, lone.status.term + 1, 1, 1));
      lone.tick();
      ticks++;
    }
    expect(ticks).toBeLessThan(20);
  });

  it('does not make a learner or non-member campaign', () => {
    const learner = new Lone({ membership: { voters: [id(2), id(3)], outgoing: [], learners: [id(1)] } });
    const stranger = new Lone({ membership: voters(2, 3) });
    expect([...learner.timeOut(), ...stranger.timeOut()]).toEqual([]);
  });
});

describe('candidate', () => {
  it('increments its term, votes for itself and requests votes from all voters (§5.2)', () => {
    const lone = new Lone({ log: logOf(1, 2), term: 2, membership: voters(1, 2, 3) });
    lone.timeOut();
    const requestTerm = inTerm(3);
    lone.raft.step(lone.from('preVoteReply', 2, { granted: true, requestTerm }));
    const [ready] = lone.take();
    expect(lone.status).toMatchObject({ role: 'candidate', term: 3, leader: undefined });
    expect(ready?.hardState).toMatchObject({ term: 3, votedFor: 1 });
    expect(ready?.hardStateOptional).toBe(false);
    expect(ready?.messages).toEqual([]);
    const requests = only(ready?.messagesAfterPersist ?? [], 'voteRequest');
    expect(requests.map((each) => each.to)).toEqual([2, 3]);
    expect(requests[0]).toMatchObject({ term: 3, lastIndex: 2, lastTerm: 2, transfer: false });
  });

  it('counts its own vote only once it is on disk (§5.2: votes are persistent)', () => {
    const lone = new Lone();
    lone.timeOut();
    lone.raft.step(lone.from('preVoteReply', 2, { granted: true, requestTerm: inTerm(1) }));
    const [ready] = lone.take();
    lone.raft.step(lone.from('voteReply', 2, { granted: true }));
    expect(lone.status.role).toBe('candidate');
    lone.raft.persisted(ready?.persistToken ?? 0);
    expect(lone.status.role).toBe('leader');
  });

  it('wins a single-member election once its own vote is on disk', () => {
    const lone = new Lone({ membership: voters(1) });
    while (lone.status.role === 'follower') lone.tick();
    const [ready] = lone.take();
    expect(lone.status.role).toBe('candidate');
    lone.raft.persisted(ready?.persistToken ?? 0);
    expect(lone.status).toMatchObject({ role: 'leader', term: 1, commit: 0 });
    lone.flush();
    expect(lone.status.commit).toBe(1);
  });

  it.each([
    [3, [2], 'leader'],
    [3, [], 'candidate'],
    [5, [2], 'candidate'],
    [5, [2, 3], 'leader'],
    [7, [2, 3], 'candidate'],
    [7, [2, 3, 4], 'leader'],
  ])('in a cluster of %i with votes from %j ends up as %s (§5.2)', (size, supporters, role) => {
    const members = Array.from({ length: size }, (_, position) => position + 1);
    const lone = new Lone({ membership: voters(...members) });
    lone.timeOut();
    for (const from of members.slice(1))
      lone.step(lone.from('preVoteReply', from, { granted: true, requestTerm: inTerm(1) }));
    for (const from of supporters) lone.step(lone.from('voteReply', from, { granted: true }));
    expect(lone.status.role).toBe(role);
  });

  it('needs both majorities during a joint change (dissertation §4.3)', () => {
    const membership = { voters: [1, 2, 3].map(id), outgoing: [3, 4, 5].map(id), learners: [] };
    const lone = new Lone({ membership });
    lone.timeOut();
    for (const from of [2, 4, 5]) lone.step(lone.from('preVoteReply', from, { granted: true, requestTerm: inTerm(1) }));
    lone.step(lone.from('voteReply', 2, { granted: true }));
    lone.step(lone.from('voteReply', 4, { granted: true }));
    expect(lone.status.role).toBe('candidate');
    lone.step(lone.from('voteReply', 5, { granted: true }));
    expect(lone.status.role).toBe('leader');
  });

  it('ignores duplicate votes, votes from other terms and votes from non-members', () => {
    const lone = new Lone({ membership: voters(1, 2, 3, 4, 5) });
    lone.timeOut();
    for (const from of [2, 3]) lone.step(lone.from('preVoteReply', from, { granted: true, requestTerm: inTerm(1) }));
    lone.step(lone.from('voteReply', 2, { granted: true }));
    lone.step(lone.from('voteReply', 2, { granted: true }));
    lone.step(lone.from('voteReply', 9, { granted: true }));
    lone.step(lone.from('voteReply', 3, { granted: true, term: inTerm(0) }));
    expect(lone.status.role).toBe('candidate');
  });

  it('steps down when a majority rejects it', () => {
    const lone = new Lone();
    lone.timeOut();
    lone.step(lone.from('preVoteReply', 2, { granted: true, requestTerm: inTerm(1) }));
    lone.step(lone.from('voteReply', 2, { granted: false }));
    expect(lone.status.role).toBe('candidate');
    lone.step(lone.from('voteReply', 3, { granted: false }));
    expect(lone.status).toMatchObject({ role: 'follower', term: 1, leader: undefined });
  });

  it.each([
    ['the same', 0],
    ['a later', 1],
  ])('follows a leader in %s term (§5.2)', (_, later) => {
    const lone = new Lone();
    lone.timeOut();
    lone.step(lone.from('preVoteReply', 2, { granted: true, requestTerm: inTerm(1) }));
    lone.step(lone.append({ from: id(3), term: inTerm(1 + later) }));
    expect(lone.status).toMatchObject({ role: 'follower', leader: 3, term: 1 + later });
  });

  it('starts a new pre-vote after a split vote (§5.2)', () => {
    const lone = new Lone();
    lone.timeOut();
    lone.step(lone.from('preVoteReply', 2, { granted: true, requestTerm: inTerm(1) }));
    expect(one(lone.timeOut(), 'preVoteRequest', 2).term).toBe(2);
    expect(lone.status).toMatchObject({ role: 'preCandidate', term: 1 });
  });

  it('resends its request to a member that reconnects', () => {
    const lone = new Lone();
    lone.timeOut();
    lone.raft.peerConnected(id(2));
    expect(one(lone.flush(), 'preVoteRequest').to).toBe(2);
    lone.step(lone.from('preVoteReply', 2, { granted: true, requestTerm: inTerm(1) }));
    lone.raft.peerConnected(id(2));
    lone.raft.peerConnected(id(9));
    expect(one(lone.flush(), 'voteRequest').to).toBe(2);
  });
});

describe('vote', () => {
  it('is granted to one candidate per term, first come, first served (§5.2)', () => {
    const lone = new Lone();
    expect(one(lone.step(ask(lone, 2, 1)), 'voteReply')).toMatchObject({ to: 2, granted: true, term: 1 });
    expect(one(lone.step(ask(lone, 3, 1)), 'voteReply')).toMatchObject({ to: 3, granted: false });
    expect(one(lone.step(ask(lone, 2, 1)), 'voteReply')).toMatchObject({ to: 2, granted: true });
    expect(one(lone.step(ask(lone, 3, 2)), 'voteReply')).toMatchObject({ to: 3, granted: true, term: 2 });
  });

  it('survives a restart (§5.2, figure 2)', () => {
    const lone = new Lone({ term: 4, votedFor: 2 });
    expect(one(lone.step(ask(lone, 3, 4)), 'voteReply').granted).toBe(false);
    expect(one(lone.step(ask(lone, 2, 4)), 'voteReply').granted).toBe(true);
  });

  it('is sent only after it is persisted, even if the term is unchanged', () => {
    const lone = new Lone({ term: 3 });
    lone.flush();
    lone.raft.step(ask(lone, 2, 3));
    const [ready] = lone.take();
    expect(ready).toMatchObject({ messages: [], hardState: { term: 3, votedFor: 2 }, hardStateOptional: false });
    expect(one(ready?.messagesAfterPersist ?? [], 'voteReply').granted).toBe(true);
  });

  it('is sent only after it is persisted, even if the request is repeated', () => {
    const lone = new Lone();
    lone.raft.step(ask(lone, 2, 1));
    const [ready] = lone.take();
    expect([ready?.messages, ready?.hardState?.votedFor, ready?.hardStateOptional]).toEqual([[], 2, false]);
    expect(one(ready?.messagesAfterPersist ?? [], 'voteReply').granted).toBe(true);
    lone.raft.step(ask(lone, 2, 1));
    expect(lone.take().flatMap((each) => [...each.messages, ...each.messagesAfterPersist])).toEqual([]);
    lone.raft.persisted(ready?.persistToken ?? 0);
    expect(one(lone.flush(), 'voteReply').granted).toBe(true);
  });

  it.each([
    [[1, 1], 2, 1, true],
    [[1, 1], 3, 1, true],
    [[1, 1], 1, 1, false],
    [[1, 2], 1, 2, false],
    [[1, 2], 9, 1, false],
    [[1, 1], 1, 2, true],
  ])(
    'by a member with log %j for a candidate at (%i, term %i) is granted: %s (§5.4.1)',
    (terms, lastIndex, lastTerm, granted) => {
      const lone = new Lone({ log: logOf(...terms), term: 2 });
      expect(one(lone.step(ask(lone, 2, 3, lastIndex, lastTerm)), 'voteReply').granted).toBe(granted);
      expect(lone.status.term).toBe(3);
    },
  );

  it('is denied for an earlier term, and the reply carries the current term (§5.1)', () => {
    const lone = new Lone({ term: 5 });
    expect(one(lone.step(ask(lone, 2, 4)), 'voteReply')).toMatchObject({ granted: false, term: 5 });
  });

  it('is withheld, and the term unchanged, while the leader is active (dissertation §4.2.3)', () => {
    const lone = new Lone({ term: 1 });
    lone.step(lone.from('heartbeat', 2, { commit: at(0), readRound: 0, replicated: at(0) }));
    lone.tick(9);
    expect(lone.step(ask(lone, 3, 2))).toEqual([]);
    expect(lone.status).toMatchObject({ term: 1, leader: 2 });
    lone.tick();
    expect(one(lone.step(ask(lone, 3, 2)), 'voteReply').granted).toBe(true);
  });

  it('is granted despite an active leader during a leadership transfer (dissertation §4.2.3, §3.10)', () => {
    const lone = new Lone({ term: 1 });
    lone.step(lone.from('heartbeat', 2, { commit: at(0), readRound: 0, replicated: at(0) }));
    expect(one(lone.step(ask(lone, 3, 2, 0, 0, true)), 'voteReply').granted).toBe(true);
  });

  it('is granted despite a recent heartbeat if the leader process is gone', () => {
    const lone = new Lone({ term: 1 });
    lone.step(lone.from('heartbeat', 2, { commit: at(0), readRound: 0, replicated: at(0) }));
    lone.raft.peerGone(id(2));
    expect(one(lone.step(ask(lone, 3, 2)), 'voteReply').granted).toBe(true);
  });
});

describe('leader', () => {
  it('starts its term with a no-op entry and sends it before persisting it (§8, dissertation §10.2.1)', () => {
    const lone = new Lone({ log: logOf(1), term: 1 });
    lone.timeOut();
    lone.step(lone.from('preVoteReply', 2, { granted: true, requestTerm: inTerm(2) }));
    lone.raft.step(lone.from('voteReply', 2, { granted: true }));
    const [ready] = lone.take();
    expect(lone.status).toMatchObject({ role: 'leader', term: 2, leader: 1, lastIndex: 2, commit: 0 });
    expect(ready?.entries).toMatchObject([{ index: 2, term: 2, kind: 'noop' }]);
    const appends = only(ready?.messages ?? [], 'appendRequest');
    expect(appends.map((each) => each.to)).toEqual([2, 3]);
    expect(appends[0]).toMatchObject({ prevIndex: 1, prevTerm: 1, entries: [{ index: 2, kind: 'noop' }] });
  });

  it('sends heartbeats when idle (§5.2)', () => {
    const lone = new Lone();
    lone.lead(2);
    lone.tick(2);
    expect(only(lone.flush(), 'heartbeat').map((each) => each.to)).toEqual([2, 3]);
  });

  it('steps down for a later term (§5.1)', () => {
    const lone = new Lone();
    lone.lead(2);
    lone.step(lone.append({ from: id(3), term: inTerm(9) }));
    expect(lone.status).toMatchObject({ role: 'follower', term: 9, leader: 3 });
    expect(lone.raft.propose([Buffer.from('x')])).toBeUndefined();
  });

  it('learns a later term from a reply, so that no member is stuck ahead (dissertation §9.6)', () => {
    const ahead = new Lone({ term: 7 });
    const reply = one(ahead.step(ahead.append({ term: inTerm(3) })), 'appendReply');
    expect(reply).toMatchObject({ term: 7, rejected: true });
    expect(ahead.status.leader).toBeUndefined();
    const leader = new Lone({ me: 2, membership: voters(1, 2, 3) });
    leader.lead(3);
    leader.step({ ...reply, to: id(2) });
    expect(leader.status).toMatchObject({ role: 'follower', term: 7 });
  });
});

describe('check-quorum (dissertation §6.2)', () => {
  it('a leader steps down after an election timeout without replies from a quorum', () => {
    const lone = new Lone({ membership: voters(1, 2, 3, 4, 5) });
    lone.lead(2, 3);
    for (let ticks = 0; ticks < 9; ticks++) {
      lone.tick();
      lone.step(lone.from('heartbeatReply', 2, { readRound: 0, recovering: false }));
    }
    expect(lone.status.role).toBe('leader');
    lone.tick();
    // The member was leader until this tick, so the time without a leader starts at 0.
    expect(lone.status).toMatchObject({ role: 'follower', term: 1, leader: undefined, leaderSilenceTicks: 0 });
  });

  it('a leader stays in place while a quorum replies', () => {
    const lone = new Lone({ membership: voters(1, 2, 3, 4, 5) });
    lone.lead(2, 3);
    for (let ticks = 0; ticks < 100; ticks++) {
      lone.tick();
      for (const from of [3, 4]) lone.step(lone.from('heartbeatReply', from, { readRound: 0, recovering: false }));
    }
    expect(lone.status).toMatchObject({ role: 'leader', leaderSilenceTicks: 0 });
  });

  it('learners do not count', () => {
    const lone = new Lone({ membership: { voters: [1, 2, 3].map(id), outgoing: [], learners: [4, 5].map(id) } });
    lone.lead(2);
    for (let ticks = 0; ticks < 10; ticks++) {
      lone.tick();
      for (const from of [4, 5]) lone.step(lone.from('heartbeatReply', from, { readRound: 0, recovering: false }));
    }
    expect(lone.status.role).toBe('follower');
  });

  it('the leader of a single-member cluster is its own quorum', () => {
    const lone = new Lone({ membership: voters(1) });
    lone.lead();
    lone.tick(100);
    expect(lone.status.role).toBe('leader');
  });
});
