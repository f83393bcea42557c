/** Leadership transfer: dissertation §3.10. */
import { describe, expect, it } from 'vitest';
import { at, id, inTerm, logOf, one, only, TestNode, voters } from './harness.js';
import { Network } from './network.js';
import { ticksPerElection } from './sim-member.js';

function settled(members = [1, 2, 3]): TestNode {
  const node = new TestNode({ membership: voters(...members) });
  node.lead(...members.slice(1));
  for (const from of members.slice(1)) node.step(node.accept(from, 1));
  node.flush();
  return node;
}

const propose = (node: TestNode) => node.raft.propose([Buffer.from('x')]);

describe('the leader', () => {
  it('sends timeoutNow to an up-to-date target immediately and stops accepting commands', () => {
    const node = settled();
    node.raft.transferLeadership(id(3));
    expect(one(node.flush(), 'timeoutNow').to).toBe(3);
    expect(node.status.transferTarget).toBe(3);
    expect(propose(node)).toBeUndefined();
  });

  it('brings the target up to date first', () => {
    const node = settled();
    propose(node);
    node.flush();
    node.raft.transferLeadership(id(3));
    expect(only(node.flush(), 'timeoutNow')).toEqual([]);
    node.raft.step(node.accept(2, 2));
    expect(only(node.flush(), 'timeoutNow')).toEqual([]);
    expect(one(node.step(node.accept(3, 2)), 'timeoutNow').to).toBe(3);
  });

  it('retransmits timeoutNow with its heartbeats', () => {
    const node = settled();
    node.raft.transferLeadership(id(3));
    node.flush();
    node.tick(2);
    expect(one(node.flush(), 'timeoutNow').to).toBe(3);
  });

  it('aborts the transfer after an election timeout and accepts commands again', () => {
    const node = settled();
    node.raft.transferLeadership(id(3));
    for (let ticks = 0; ticks < 10; ticks++) {
      expect(propose(node)).toBeUndefined();
      for (const from of [2, 3]) node.step(node.from('heartbeatReply', from, { readRound: 0, recovering: false }));
      node.tick();
    }
    expect(node.take().some((each) => each.statusChanged)).toBe(true);
    expect(node.status).toMatchObject({ role: 'leader', transferTarget: undefined });
    expect(propose(node)).toBe(2);
  });

  it('chooses the most up-to-date voter that responded recently', () => {
    const node = settled([1, 2, 3, 4, 5]);
    propose(node);
    node.flush();
    node.step(node.accept(5, 2));
    for (let ticks = 0; ticks < 10; ticks++) {
      node.tick();
      for (const from of [2, 3, 4]) node.step(node.from('heartbeatReply', from, { readRound: 0, recovering: false }));
    }
    node.step(node.accept(3, 2));
    node.raft.transferLeadership(undefined);
    expect(node.status.transferTarget).toBe(3);
  });

  it.each([
    ['itself', 1],
    ['a non-member', 9],
    ['a learner', 4],
  ])('does not transfer leadership to %s', (_, target) => {
    const node = new TestNode({ membership: { voters: [1, 2, 3].map(id), outgoing: [], learners: [id(4)] } });
    node.lead(2);
    node.raft.transferLeadership(id(target));
    expect(node.status.transferTarget).toBeUndefined();
  });

  it('handles a transfer request forwarded by a follower', () => {
    const node = settled();
    node.step(node.from('transferRequest', 2, { target: id(3) }));
    expect(node.status.transferTarget).toBe(3);
    const any = settled();
    any.step(any.from('transferRequest', 2, { target: id(0) }));
    expect(any.status.transferTarget).toBe(2);
  });
});

describe('a follower', () => {
  const follower = (setup: ConstructorParameters<typeof TestNode>[0] = {}): TestNode => {
    const node = new TestNode({ term: 1, log: logOf(1), ...setup });
    node.step(node.from('heartbeat', 2, { commit: at(0), readRound: 0, replicated: at(0) }));
    return node;
  };

  it('campaigns on timeoutNow without a pre-vote and with the transfer flag', () => {
    const sent = follower().step(follower().from('timeoutNow', 2, {}));
    expect(only(sent, 'preVoteRequest')).toEqual([]);
    expect(only(sent, 'voteRequest')).toMatchObject([
      { to: 2, term: 2, transfer: true, lastIndex: 1, lastTerm: 1 },
      { to: 3, term: 2, transfer: true },
    ]);
  });

  it.each<[string, ConstructorParameters<typeof TestNode>[0], number]>([
    ['is not a voter', { membership: voters(2, 3) }, 1],
    ['is recovering', { recovering: true }, 1],
    ['is asked in an earlier term', {}, 0],
  ])('does not campaign when it %s', (_, setup, term) => {
    const node = follower(setup);
    node.step(node.from('timeoutNow', 2, { term: inTerm(term) }));
    expect(node.status).toMatchObject({ role: 'follower', term: 1 });
  });

  it('forwards a transfer request to the leader', () => {
    const node = follower();
    node.raft.transferLeadership(id(3));
    expect(one(node.flush(), 'transferRequest')).toMatchObject({ to: 2, target: 3 });
    node.raft.transferLeadership(undefined);
    expect(one(node.flush(), 'transferRequest')).toMatchObject({ to: 2, target: 0 });
  });
});

it('a transfer completes within a few round trips, and the old leader becomes a follower', () => {
  for (let seed = 1; seed <= 20; seed++) {
    const network = new Network(seed, voters(1, 2, 3));
    network.run(60, () => network.leader !== undefined);
    network.run(10);
    const old = network.leader;
    if (!old) throw new Error('no leader');
    const target = network.running.find((member) => member !== old);
    old.propose('the last word');
    old.input((raft) => raft.transferLeadership(target?.id));
    expect(network.run(ticksPerElection / 2, () => target?.core.status().role === 'leader')).toBe(true);
    network.run(ticksPerElection / 2);
    expect(old.core.status()).toMatchObject({ role: 'follower', leader: target?.id });
  }
});
