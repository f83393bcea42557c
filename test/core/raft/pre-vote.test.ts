/** Pre-vote (dissertation §9.6), and fast failover when the leader's process is gone. */
import { describe, expect, it } from 'vitest';
import type { MemberId } from '../../../src/base/ids.js';
import { at, id, inTerm, logOf, one, only, TestNode, voters } from './harness.js';
import { Network } from './network.js';
import { ticksPerElection } from './sim-member.js';

const ask = (node: TestNode, from: number, term: number, lastIndex = 0, lastTerm = 0) =>
  node.from('preVoteRequest', from, { term: inTerm(term), lastIndex: at(lastIndex), lastTerm: inTerm(lastTerm) });

const heartbeat = (node: TestNode, from: number) =>
  node.from('heartbeat', from, { commit: at(0), readRound: 0, replicated: at(0) });

describe('pre-candidate', () => {
  it('keeps its term and its vote, and asks for the next term (§9.6)', () => {
    const node = new TestNode({ log: logOf(1, 3), term: 3, votedFor: 2 });
    while (node.status.role === 'follower') node.tick();
    const readies = node.take();
    expect(node.status).toMatchObject({ role: 'preCandidate', term: 3, leader: undefined });
    expect(readies.map((each) => each.persistToken)).toEqual([undefined]);
    expect(only(readies[0]?.messages ?? [], 'preVoteRequest')).toMatchObject([
      { to: 2, term: 4, lastIndex: 2, lastTerm: 3 },
      { to: 3, term: 4, lastIndex: 2, lastTerm: 3 },
    ]);
  });

  it('campaigns when a majority would vote for it', () => {
    const node = new TestNode({ membership: voters(1, 2, 3, 4, 5) });
    node.timeOut();
    node.step(node.from('preVoteReply', 2, { granted: true, requestTerm: inTerm(1) }));
    expect(node.status.role).toBe('preCandidate');
    node.step(node.from('preVoteReply', 3, { granted: true, requestTerm: inTerm(1) }));
    expect(node.status).toMatchObject({ role: 'candidate', term: 1 });
  });

  it('reverts to follower when a majority rejects it', () => {
    const node = new TestNode();
    node.timeOut();
    for (const from of [2, 3]) node.step(node.from('preVoteReply', from, { granted: false, requestTerm: inTerm(1) }));
    expect(node.status).toMatchObject({ role: 'follower', term: 0 });
  });

  it('retries members that have not agreed, because their leader stickiness may have expired', () => {
    const node = new TestNode({ membership: voters(1, 2, 3, 4, 5) });
    node.timeOut();
    node.step(node.from('preVoteReply', 2, { granted: true, requestTerm: inTerm(1) }));
    node.step(node.from('preVoteReply', 3, { granted: false, requestTerm: inTerm(1) }));
    node.tick(2);
    expect(only(node.flush(), 'preVoteRequest').map((each) => each.to)).toEqual([3, 4, 5]);
    node.step(node.from('preVoteReply', 3, { granted: true, requestTerm: inTerm(1) }));
    expect(node.status.role).toBe('candidate');
  });

  it('ignores replies from an earlier round', () => {
    const node = new TestNode({ term: 4 });
    node.timeOut();
    node.step(node.from('preVoteReply', 2, { granted: true, requestTerm: inTerm(4) }));
    expect(node.status.role).toBe('preCandidate');
  });

  it('follows the leader again after a heartbeat', () => {
    const node = new TestNode({ term: 1 });
    node.step(heartbeat(node, 2));
    node.timeOut();
    node.step(heartbeat(node, 2));
    expect(node.status).toMatchObject({ role: 'follower', leader: 2, term: 1 });
  });

  it('adopts a later term from a rejection, and counts a pre-vote from a member already in the requested term', () => {
    const node = new TestNode({ term: 1 });
    node.timeOut();
    node.step(node.from('preVoteReply', 2, { granted: true, requestTerm: inTerm(2), term: inTerm(2) }));
    expect(node.status).toMatchObject({ role: 'candidate', term: 2 });
    node.timeOut();
    node.step(node.from('preVoteReply', 2, { granted: false, requestTerm: inTerm(3), term: inTerm(8) }));
    expect(node.status).toMatchObject({ role: 'follower', term: 8 });
  });
});

describe('a member that receives a pre-vote request', () => {
  it('does not change its own state (§9.6)', () => {
    const node = new TestNode({ log: logOf(1, 1), term: 1 });
    node.take();
    expect(one(node.step(ask(node, 2, 9, 2, 1)), 'preVoteReply')).toMatchObject({
      granted: true,
      term: 1,
      requestTerm: 9,
    });
    expect(one(node.step(ask(node, 3, 9, 2, 1)), 'preVoteReply').granted).toBe(true);
    expect(node.status.term).toBe(1);
    expect(node.take()).toEqual([]);
  });

  it.each([
    ['its log is longer', 1, 1],
    ['its log has the later term', 9, 0],
  ])('rejects it when %s (§9.6, §5.4.1)', (_, lastIndex, lastTerm) => {
    const node = new TestNode({ log: logOf(1, 1), term: 1 });
    expect(one(node.step(ask(node, 2, 2, lastIndex, lastTerm)), 'preVoteReply').granted).toBe(false);
  });

  it('rejects it only while the leader is active (§4.2.3, §9.6)', () => {
    const node = new TestNode({ me: 3, term: 1 });
    node.step(heartbeat(node, 2));
    node.tick(9);
    expect(one(node.step(ask(node, 1, 2)), 'preVoteReply').granted).toBe(false);
    node.tick();
    expect(one(node.step(ask(node, 1, 2)), 'preVoteReply').granted).toBe(true);
  });

  it('rejects it as the leader', () => {
    const node = new TestNode();
    node.lead(2);
    expect(one(node.step(ask(node, 3, 2, 9, 9)), 'preVoteReply').granted).toBe(false);
    expect(node.status.role).toBe('leader');
  });

  it('rejects an earlier term, and accepts its current term only if it has not voted for another member', () => {
    const node = new TestNode({ term: 5, votedFor: 2 });
    expect(one(node.step(ask(node, 3, 5, 9, 5)), 'preVoteReply')).toMatchObject({ granted: false, term: 5 });
    expect(one(node.step(ask(node, 2, 5, 9, 5)), 'preVoteReply').granted).toBe(true);
    expect(one(node.step(ask(node, 2, 4, 9, 5)), 'preVoteReply')).toMatchObject({ granted: false, term: 5 });
  });
});

describe('when the leader is gone', () => {
  it('a follower starts a pre-vote without waiting for its election timer', () => {
    const node = new TestNode({ term: 1 });
    node.step(heartbeat(node, 2));
    node.raft.peerGone(id(3));
    expect(node.flush()).toEqual([]);
    node.raft.peerGone(id(2));
    expect(only(node.flush(), 'preVoteRequest')).toHaveLength(2);
    expect(node.status).toMatchObject({ role: 'preCandidate', term: 1, leader: undefined });
  });

  it('a follower ignores delayed heartbeats but follows the leader again if it is still alive', () => {
    const node = new TestNode({ term: 1 });
    node.step(heartbeat(node, 2));
    node.raft.peerGone(id(2));
    node.flush();
    expect(node.step(heartbeat(node, 2))).toEqual([]);
    expect(node.status.role).toBe('preCandidate');
    node.tick(3);
    node.step(heartbeat(node, 2));
    expect(node.status).toMatchObject({ role: 'follower', leader: 2 });
    node.raft.peerGone(id(2));
    node.raft.peerConnected(id(2));
    node.step(heartbeat(node, 2));
    expect(node.status).toMatchObject({ role: 'follower', leader: 2 });
  });

  it('the lower ID wins if two followers notice at the same time', () => {
    const low = new TestNode({ me: 1, term: 1 });
    const high = new TestNode({ me: 3, term: 1 });
    for (const node of [low, high]) {
      node.step(heartbeat(node, 2));
      node.raft.peerGone(id(2));
      node.flush();
    }
    expect(one(low.step(ask(low, 3, 2)), 'preVoteReply').granted).toBe(false);
    expect(one(high.step(ask(high, 1, 2)), 'preVoteReply').granted).toBe(true);
  });

  it('the lower ID yields if it was rejected, has the older log, or is in a later round', () => {
    const rejected = new TestNode({ term: 1 });
    rejected.timeOut();
    rejected.step(rejected.from('preVoteReply', 3, { granted: false, requestTerm: inTerm(2) }));
    expect(one(rejected.step(ask(rejected, 3, 2)), 'preVoteReply').granted).toBe(true);

    const shorter = new TestNode({ term: 1 });
    shorter.timeOut();
    expect(one(shorter.step(ask(shorter, 3, 2, 1, 1)), 'preVoteReply').granted).toBe(true);

    const later = new TestNode({ term: 1 });
    later.timeOut();
    later.timeOut();
    expect(one(later.step(ask(later, 3, 2)), 'preVoteReply').granted).toBe(true);
  });

  it('three members almost always elect a new leader within a few round trips', () => {
    let quick = 0;
    for (let seed = 1; seed <= 100; seed++) {
      const network = new Network(seed, voters(1, 2, 3));
      network.run(60, () => network.leader !== undefined);
      network.run(10);
      const old = network.leader;
      if (!old) throw new Error('no leader');
      old.crash();
      for (const member of network.running) member.input((raft) => raft.peerGone(old.id));
      if (network.run(ticksPerElection / 2, () => network.leader !== undefined)) quick++;
    }
    expect(quick).toBeGreaterThanOrEqual(98);
  });

  it('a partitioned member does not depose the leader when it rejoins (§9.6)', () => {
    const network = new Network(5, voters(1, 2, 3));
    network.run(60, () => network.leader !== undefined);
    network.run(10);
    const leader = network.leader;
    if (!leader) throw new Error('no leader');
    const { term } = leader.core.status();
    const others = [...network.members.values()].filter((member) => member !== leader);
    const away = others[0]?.id as MemberId;
    const links = [leader.id, others[1]?.id as MemberId].flatMap((each) => [
      [away, each],
      [each, away],
    ]) as [MemberId, MemberId][];
    for (const [from, to] of links) network.setCut(from, to, true);
    network.run(ticksPerElection * 10);
    expect(network.member(away).core.status()).toMatchObject({ role: 'preCandidate', term });
    for (const [from, to] of links) network.setCut(from, to, false);
    network.run(ticksPerElection * 3);
    expect(network.leader?.id).toBe(leader.id);
    for (const member of network.running) expect(member.core.status()).toMatchObject({ term, leader: leader.id });
  });
});

describe('an early campaign', () => {
  const reply = (node: TestNode, from: number, granted: boolean) =>
    node.step(node.from('preVoteReply', from, { granted, requestTerm: inTerm(node.status.term + 1) }));

  it('raises the term only once every voter has agreed', () => {
    const node = new TestNode({ term: 1 });
    node.raft.campaignEarly();
    expect(only(node.flush(), 'preVoteRequest')).toHaveLength(2);
    reply(node, 2, true);
    reply(node, 3, false);
    expect(node.status.term).toBe(1);
    reply(node, 3, true);
    expect(node.status).toMatchObject({ role: 'candidate', term: 2 });
  });

  it('does not delay the ordinary one, which needs only a majority', () => {
    const node = new TestNode({ term: 1 });
    node.tick(node.raft.state.electionTimeout - 1);
    node.raft.campaignEarly();
    node.tick();
    reply(node, 2, true);
    expect(node.status.role).toBe('candidate');
  });

  it('is left out by a member that has a leader, supports a rival, or is recovering', () => {
    const [led, supporter] = [new TestNode({ term: 1 }), new TestNode({ term: 1 })];
    led.step(heartbeat(led, 2));
    supporter.step(ask(supporter, 2, 2));
    for (const node of [led, supporter, new TestNode({ recovering: true })]) {
      node.raft.campaignEarly();
      expect(node.status.role).toBe('follower');
    }
  });
});
