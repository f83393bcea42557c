/** A promotion that was never committed can leave a learner with a log that no voter can be elected against. */
import { describe, expect, it } from 'vitest';
import type { MemberRecord, Membership, RaftMessage } from '../../../src/core/raft/types.js';
import { at, entry, id, inTerm, membershipEntry, only, TestNode, voters } from './harness.js';

function withLearner(fields: Partial<MemberRecord> = {}): Membership {
  const records = [1, 2, 3, 4].map((n) => ({
    ...{ id: id(n), name: `n${n}`, clientAddress: '', peerAddress: '', promote: false, replaces: undefined },
    ...(n === 4 && fields),
  }));
  return { ...voters(1, 2, 3), learners: [id(4)], records };
}

/** Member 1 appended the promotion of 4 in term 1. Member 2 led term 2, sent its first entry only to 4, and died. */
function stranded(seed: number): TestNode[] {
  const membership = withLearner();
  const joint = { ...membership, voters: [1, 2, 3, 4].map(id), outgoing: membership.voters, learners: [] };
  const start = (me: number, log = [entry(1, 1)]) =>
    new TestNode({ me, membership, log, commit: 1, term: 2, seed: seed * 10 + me });
  const first = start(1);
  first.raft.state.log.push(membershipEntry(2, 1, joint));
  first.raft.state.memberships.append(membershipEntry(2, 1, joint));
  return [first, start(3), start(4, [entry(1, 1), entry(2, 2)])];
}

function run(nodes: readonly TestNode[], ticks: number): void {
  for (let tick = 0; tick < ticks; tick++) {
    const queue: RaftMessage[] = nodes.flatMap((node) => {
      node.tick();
      return node.flush();
    });
    for (const message of queue)
      queue.push(...(nodes.find((node) => node.status.id === message.to)?.step(message) ?? []));
  }
}

function learner(fields?: Partial<MemberRecord>): TestNode {
  return new TestNode({ me: 4, membership: withLearner(fields), log: [entry(1, 1), entry(2, 2)], commit: 1 });
}

function askForVote(node: TestNode, lastIndex = 2, lastTerm = 1): void {
  node.step(node.from('preVoteRequest', 1, { term: inTerm(3), lastIndex: at(lastIndex), lastTerm: inTerm(lastTerm) }));
}

const campaigns = (node: TestNode) => only(node.timeOut(), 'preVoteRequest').length > 0;

describe('two healthy voters of three', () => {
  it.each([1, 2, 3, 4, 5, 6, 7, 8])('end up led by one of themselves (seed %i)', (seed) => {
    const nodes = stranded(seed);
    run(nodes, 100);
    const leader = nodes.find(({ status }) => status.role === 'leader');
    expect([1, 3]).toContain(leader?.status.id);
    const last = leader?.raft.propose([Buffer.from('x')]);
    run(nodes, 3);
    for (const { status } of nodes)
      expect(status).toMatchObject({ commit: last, membership: { voters: [1, 2, 3], learners: [4] } });
  });
});

describe('a learner', () => {
  it('does not campaign until it is asked for its vote', () => {
    const node = learner();
    expect(campaigns(node)).toBe(false);
    askForVote(node);
    expect(campaigns(node)).toBe(true);
  });

  it('does not campaign against a candidate that it can vote for', () => {
    const node = learner();
    askForVote(node, 2, 2);
    expect(campaigns(node)).toBe(false);
  });

  it('does not campaign once it has heard from a leader again', () => {
    const node = learner();
    const heartbeat = node.from('heartbeat', 2, { commit: at(1), readRound: 0, replicated: at(0) });
    node.step(heartbeat);
    askForVote(node);
    node.step(heartbeat);
    expect(campaigns(node)).toBe(false);
  });

  it('does not count its own vote', () => {
    const node = learner();
    askForVote(node);
    node.timeOut();
    for (const from of [1, 3]) {
      expect(node.status.role).toBe('preCandidate');
      node.step(node.from('preVoteReply', from, { granted: true, requestTerm: inTerm(3) }));
    }
    for (const from of [1, 3]) {
      expect(node.status.role).toBe('candidate');
      node.step(node.from('voteReply', from, { granted: true }));
    }
    node.step(node.accept(1, 3));
    expect(node.status).toMatchObject({ role: 'leader', commit: 1 });
    node.step(node.accept(3, 3));
    expect(node.status).toMatchObject({ role: 'follower', commit: 3 });
  });
});

describe('a read replica', () => {
  it('never campaigns', () => {
    const node = learner({ readReplica: true });
    askForVote(node);
    expect(campaigns(node)).toBe(false);
  });

  it('loses its mark before it is promoted, so that the promotion cannot strand it', () => {
    const node = new TestNode({ membership: withLearner({ readReplica: true }) });
    const acknowledge = () => {
      for (const from of [2, 3, 4, 2, 3, 4]) {
        node.step(node.from('heartbeatReply', from, { readRound: 0, recovering: false }));
        node.step(node.accept(from, node.status.lastIndex));
        node.tick();
      }
    };
    node.lead(2, 3);
    acknowledge();
    expect(node.raft.changeMembership({ kind: 'promote', id: id(4) }).refused).toBe('inProgress');
    expect(node.status.membership).toMatchObject({ learners: [4], records: [{}, {}, {}, { readReplica: false }] });
    acknowledge();
    expect(node.raft.changeMembership({ kind: 'promote', id: id(4) }).refused).toBeUndefined();
  });
});
