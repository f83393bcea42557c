/** Elections: Raft §5.2 and §5.4.1, dissertation §3.4 and §3.6. */
import { describe, expect, it } from 'vitest';
import { seededRandom } from '../../../src/base/random.js';
import { at, id, inTerm, logOf, one, only, TestNode, voters } from './harness.js';

const ask = (node: TestNode, from: number, term: number, lastIndex = 0, lastTerm = 0, transfer = false) =>
  node.from('voteRequest', from, {
    term: inTerm(term),
    lastIndex: at(lastIndex),
    lastTerm: inTerm(lastTerm),
    transfer,
  });

describe('election timeout', () => {
  it('is redrawn from [T, 2T) for every campaign (§5.2)', () => {
    const drawn = new Set<number>();
    const node = new TestNode({ options: { random: seededRandom(5), electionTicks: 10 } });
    for (let campaign = 0; campaign < 300; campaign++) {
      const rounds = node.raft.state.preVoteRounds;
      let ticks = 0;
      do {
        node.tick();
        ticks++;
      } while (node.raft.state.preVoteRounds === rounds);
      drawn.add(ticks);
    }
    expect([...drawn].sort((a, b) => a - b)).toEqual([10, 11, 12, 13, 14, 15, 16, 17, 18, 19]);
  });

  it('is reset by every message from the leader (§5.2)', () => {
    const node = new TestNode({ term: 1 });
    for (let beat = 0; beat < 10; beat++) {
      node.tick(9);
      node.step(node.from('heartbeat', 2, { commit: at(0), readRound: 0, replicated: at(0) }));
    }
    expect(node.status).toMatchObject({ role: 'follower', term: 1, leader: 2 });
    expect(only(node.timeOut(), 'preVoteRequest')).toHaveLength(2);
  });

  it('is not reset by a rejected vote request', () => {
    const node = new TestNode({ log: logOf(1, 1), term: 1 });
    let ticks = 0;
    while (node.status.role === 'follower') {
      node.step(ask(node, 2, node.status.term + 1, 1, 1));
      node.tick();
      ticks++;
    }
    expect(ticks).toBeLessThan(20);
  });

  it('does not make a learner or non-member campaign', () => {
    const learner = new TestNode({ membership: { voters: [id(2), id(3)], outgoing: [], learners: [id(1)] } });
    const stranger = new TestNode({ membership: voters(2, 3) });
    expect([...learner.timeOut(), ...stranger.timeOut()]).toEqual([]);
  });
});

describe('candidate', () => {
  it('increments its term, votes for itself and requests votes from all voters (§5.2)', () => {
    const node = new TestNode({ log: logOf(1, 2), term: 2, membership: voters(1, 2, 3) });
    node.timeOut();
    const requestTerm = inTerm(3);
    node.raft.step(node.from('preVoteReply', 2, { granted: true, requestTerm }));
    const [ready] = node.take();
    expect(node.status).toMatchObject({ role: 'candidate', term: 3, leader: undefined });
    expect(ready?.hardState).toMatchObject({ term: 3, votedFor: 1 });
    expect(ready?.hardStateOptional).toBe(false);
    expect(ready?.messages).toEqual([]);
    const requests = only(ready?.messagesAfterPersist ?? [], 'voteRequest');
    expect(requests.map((each) => each.to)).toEqual([2, 3]);
    expect(requests[0]).toMatchObject({ term: 3, lastIndex: 2, lastTerm: 2, transfer: false });
  });

  it('counts its own vote only once it is on disk (§5.2: votes are persistent)', () => {
    const node = new TestNode();
    node.timeOut();
    node.raft.step(node.from('preVoteReply', 2, { granted: true, requestTerm: inTerm(1) }));
    const [ready] = node.take();
    node.raft.step(node.from('voteReply', 2, { granted: true }));
    expect(node.status.role).toBe('candidate');
    node.raft.persisted(ready?.persistToken ?? 0);
    expect(node.status.role).toBe('leader');
  });

  it('wins a single-member election once its own vote is on disk', () => {
    const node = new TestNode({ membership: voters(1) });
    while (node.status.role === 'follower') node.tick();
    const [ready] = node.take();
    expect(node.status.role).toBe('candidate');
    node.raft.persisted(ready?.persistToken ?? 0);
    expect(node.status).toMatchObject({ role: 'leader', term: 1, commit: 0 });
    node.flush();
    expect(node.status.commit).toBe(1);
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
    const node = new TestNode({ membership: voters(...members) });
    node.timeOut();
    for (const from of members.slice(1))
      node.step(node.from('preVoteReply', from, { granted: true, requestTerm: inTerm(1) }));
    for (const from of supporters) node.step(node.from('voteReply', from, { granted: true }));
    expect(node.status.role).toBe(role);
  });

  it('needs both majorities during a joint change (dissertation §4.3)', () => {
    const membership = { voters: [1, 2, 3].map(id), outgoing: [3, 4, 5].map(id), learners: [] };
    const node = new TestNode({ membership });
    node.timeOut();
    for (const from of [2, 4, 5]) node.step(node.from('preVoteReply', from, { granted: true, requestTerm: inTerm(1) }));
    node.step(node.from('voteReply', 2, { granted: true }));
    node.step(node.from('voteReply', 4, { granted: true }));
    expect(node.status.role).toBe('candidate');
    node.step(node.from('voteReply', 5, { granted: true }));
    expect(node.status.role).toBe('leader');
  });

  it('ignores duplicate votes, votes from other terms and votes from non-members', () => {
    const node = new TestNode({ membership: voters(1, 2, 3, 4, 5) });
    node.timeOut();
    for (const from of [2, 3]) node.step(node.from('preVoteReply', from, { granted: true, requestTerm: inTerm(1) }));
    node.step(node.from('voteReply', 2, { granted: true }));
    node.step(node.from('voteReply', 2, { granted: true }));
    node.step(node.from('voteReply', 9, { granted: true }));
    node.step(node.from('voteReply', 3, { granted: true, term: inTerm(0) }));
    expect(node.status.role).toBe('candidate');
  });

  it('steps down when a majority rejects it', () => {
    const node = new TestNode();
    node.timeOut();
    node.step(node.from('preVoteReply', 2, { granted: true, requestTerm: inTerm(1) }));
    node.step(node.from('voteReply', 2, { granted: false }));
    expect(node.status.role).toBe('candidate');
    node.step(node.from('voteReply', 3, { granted: false }));
    expect(node.status).toMatchObject({ role: 'follower', term: 1, leader: undefined });
  });

  it.each([
    ['the same', 0],
    ['a later', 1],
  ])('follows a leader in %s term (§5.2)', (_, later) => {
    const node = new TestNode();
    node.timeOut();
    node.step(node.from('preVoteReply', 2, { granted: true, requestTerm: inTerm(1) }));
    node.step(node.append({ from: id(3), term: inTerm(1 + later) }));
    expect(node.status).toMatchObject({ role: 'follower', leader: 3, term: 1 + later });
  });

  it('starts a new pre-vote after a split vote (§5.2)', () => {
    const node = new TestNode();
    node.timeOut();
    node.step(node.from('preVoteReply', 2, { granted: true, requestTerm: inTerm(1) }));
    expect(one(node.timeOut(), 'preVoteRequest', 2).term).toBe(2);
    expect(node.status).toMatchObject({ role: 'preCandidate', term: 1 });
  });

  it('resends its request to a member that reconnects', () => {
    const node = new TestNode();
    node.timeOut();
    node.raft.peerConnected(id(2));
    expect(one(node.flush(), 'preVoteRequest').to).toBe(2);
    node.step(node.from('preVoteReply', 2, { granted: true, requestTerm: inTerm(1) }));
    node.raft.peerConnected(id(2));
    node.raft.peerConnected(id(9));
    expect(one(node.flush(), 'voteRequest').to).toBe(2);
  });
});

describe('vote', () => {
  it('is granted to one candidate per term, first come, first served (§5.2)', () => {
    const node = new TestNode();
    expect(one(node.step(ask(node, 2, 1)), 'voteReply')).toMatchObject({ to: 2, granted: true, term: 1 });
    expect(one(node.step(ask(node, 3, 1)), 'voteReply')).toMatchObject({ to: 3, granted: false });
    expect(one(node.step(ask(node, 2, 1)), 'voteReply')).toMatchObject({ to: 2, granted: true });
    expect(one(node.step(ask(node, 3, 2)), 'voteReply')).toMatchObject({ to: 3, granted: true, term: 2 });
  });

  it('survives a restart (§5.2, figure 2)', () => {
    const node = new TestNode({ term: 4, votedFor: 2 });
    expect(one(node.step(ask(node, 3, 4)), 'voteReply').granted).toBe(false);
    expect(one(node.step(ask(node, 2, 4)), 'voteReply').granted).toBe(true);
  });

  it('is sent only after it is persisted, even if the term is unchanged', () => {
    const node = new TestNode({ term: 3 });
    node.flush();
    node.raft.step(ask(node, 2, 3));
    const [ready] = node.take();
    expect(ready).toMatchObject({ messages: [], hardState: { term: 3, votedFor: 2 }, hardStateOptional: false });
    expect(one(ready?.messagesAfterPersist ?? [], 'voteReply').granted).toBe(true);
  });

  it('is sent only after it is persisted, even if the request is repeated', () => {
    const node = new TestNode();
    node.raft.step(ask(node, 2, 1));
    const [ready] = node.take();
    expect([ready?.messages, ready?.hardState?.votedFor, ready?.hardStateOptional]).toEqual([[], 2, false]);
    expect(one(ready?.messagesAfterPersist ?? [], 'voteReply').granted).toBe(true);
    node.raft.step(ask(node, 2, 1));
    expect(node.take().flatMap((each) => [...each.messages, ...each.messagesAfterPersist])).toEqual([]);
    node.raft.persisted(ready?.persistToken ?? 0);
    expect(one(node.flush(), 'voteReply').granted).toBe(true);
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
      const node = new TestNode({ log: logOf(...terms), term: 2 });
      expect(one(node.step(ask(node, 2, 3, lastIndex, lastTerm)), 'voteReply').granted).toBe(granted);
      expect(node.status.term).toBe(3);
    },
  );

  it('is denied for an earlier term, and the reply carries the current term (§5.1)', () => {
    const node = new TestNode({ term: 5 });
    expect(one(node.step(ask(node, 2, 4)), 'voteReply')).toMatchObject({ granted: false, term: 5 });
  });

  it('is withheld, and the term unchanged, while the leader is active (dissertation §4.2.3)', () => {
    const node = new TestNode({ term: 1 });
    node.step(node.from('heartbeat', 2, { commit: at(0), readRound: 0, replicated: at(0) }));
    node.tick(9);
    expect(node.step(ask(node, 3, 2))).toEqual([]);
    expect(node.status).toMatchObject({ term: 1, leader: 2 });
    node.tick();
    expect(one(node.step(ask(node, 3, 2)), 'voteReply').granted).toBe(true);
  });

  it('is granted despite an active leader during a leadership transfer (dissertation §4.2.3, §3.10)', () => {
    const node = new TestNode({ term: 1 });
    node.step(node.from('heartbeat', 2, { commit: at(0), readRound: 0, replicated: at(0) }));
    expect(one(node.step(ask(node, 3, 2, 0, 0, true)), 'voteReply').granted).toBe(true);
  });

  it('is granted despite a recent heartbeat if the leader process is gone', () => {
    const node = new TestNode({ term: 1 });
    node.step(node.from('heartbeat', 2, { commit: at(0), readRound: 0, replicated: at(0) }));
    node.raft.peerGone(id(2));
    expect(one(node.step(ask(node, 3, 2)), 'voteReply').granted).toBe(true);
  });
});

describe('leader', () => {
  it('starts its term with a no-op entry and sends it before persisting it (§8, dissertation §10.2.1)', () => {
    const node = new TestNode({ log: logOf(1), term: 1 });
    node.timeOut();
    node.step(node.from('preVoteReply', 2, { granted: true, requestTerm: inTerm(2) }));
    node.raft.step(node.from('voteReply', 2, { granted: true }));
    const [ready] = node.take();
    expect(node.status).toMatchObject({ role: 'leader', term: 2, leader: 1, lastIndex: 2, commit: 0 });
    expect(ready?.entries).toMatchObject([{ index: 2, term: 2, kind: 'noop' }]);
    const appends = only(ready?.messages ?? [], 'appendRequest');
    expect(appends.map((each) => each.to)).toEqual([2, 3]);
    expect(appends[0]).toMatchObject({ prevIndex: 1, prevTerm: 1, entries: [{ index: 2, kind: 'noop' }] });
  });

  it('sends heartbeats when idle (§5.2)', () => {
    const node = new TestNode();
    node.lead(2);
    node.tick(2);
    expect(only(node.flush(), 'heartbeat').map((each) => each.to)).toEqual([2, 3]);
  });

  it('steps down for a later term (§5.1)', () => {
    const node = new TestNode();
    node.lead(2);
    node.step(node.append({ from: id(3), term: inTerm(9) }));
    expect(node.status).toMatchObject({ role: 'follower', term: 9, leader: 3 });
    expect(node.raft.propose([Buffer.from('x')])).toBeUndefined();
  });

  it('learns a later term from a reply, so that no member is stuck ahead (dissertation §9.6)', () => {
    const ahead = new TestNode({ term: 7 });
    const reply = one(ahead.step(ahead.append({ term: inTerm(3) })), 'appendReply');
    expect(reply).toMatchObject({ term: 7, rejected: true });
    expect(ahead.status.leader).toBeUndefined();
    const leader = new TestNode({ me: 2, membership: voters(1, 2, 3) });
    leader.lead(3);
    leader.step({ ...reply, to: id(2) });
    expect(leader.status).toMatchObject({ role: 'follower', term: 7 });
  });
});

describe('check-quorum (dissertation §6.2)', () => {
  it('a leader steps down after an election timeout without replies from a quorum', () => {
    const node = new TestNode({ membership: voters(1, 2, 3, 4, 5) });
    node.lead(2, 3);
    for (let ticks = 0; ticks < 9; ticks++) {
      node.tick();
      node.step(node.from('heartbeatReply', 2, { readRound: 0, recovering: false }));
    }
    expect(node.status.role).toBe('leader');
    node.tick();
    // The member was leader until this tick, so the time without a leader starts at 0.
    expect(node.status).toMatchObject({ role: 'follower', term: 1, leader: undefined, leaderSilenceTicks: 0 });
  });

  it('a leader stays in place while a quorum replies', () => {
    const node = new TestNode({ membership: voters(1, 2, 3, 4, 5) });
    node.lead(2, 3);
    for (let ticks = 0; ticks < 100; ticks++) {
      node.tick();
      for (const from of [3, 4]) node.step(node.from('heartbeatReply', from, { readRound: 0, recovering: false }));
    }
    expect(node.status).toMatchObject({ role: 'leader', leaderSilenceTicks: 0 });
  });

  it('learners do not count', () => {
    const node = new TestNode({ membership: { voters: [1, 2, 3].map(id), outgoing: [], learners: [4, 5].map(id) } });
    node.lead(2);
    for (let ticks = 0; ticks < 10; ticks++) {
      node.tick();
      for (const from of [4, 5]) node.step(node.from('heartbeatReply', from, { readRound: 0, recovering: false }));
    }
    expect(node.status.role).toBe('follower');
  });

  it('the leader of a single-member cluster is its own quorum', () => {
    const node = new TestNode({ membership: voters(1) });
    node.lead();
    node.tick(100);
    expect(node.status.role).toBe('leader');
  });
});
