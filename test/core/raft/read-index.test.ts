/** Linearizable reads without log entries: dissertation §6.4. */
import { describe, expect, it } from 'vitest';
import type { Membership, RaftMessage } from '../../../src/core/raft/types.js';
import { at, id, inTerm, logOf, one, only, TestNode, voters } from './harness.js';

/** A leader of term 1 that has committed its first entry. */
function settled(members = [1, 2, 3]): TestNode {
  const node = new TestNode({ membership: voters(...members) });
  node.lead(...members.slice(1));
  for (const from of members.slice(1)) node.step(node.accept(from, 1));
  node.flush();
  return node;
}

function readStates(node: TestNode) {
  return node.take().flatMap((each) => [...each.readStates]);
}

/** Starts a read index round with these tokens and returns the round number. */
function begin(node: TestNode, ...tokens: number[]): number {
  for (const token of tokens) node.raft.readIndex(token);
  return one(node.flush(), 'heartbeat', 2).readRound;
}

const confirm = (node: TestNode, from: number, readRound: number): RaftMessage =>
  node.from('heartbeatReply', from, { readRound, recovering: false });

describe('the leader', () => {
  it('returns its commit index from the start of the read once a quorum confirms its leadership', () => {
    const node = settled([1, 2, 3, 4, 5]);
    const round = begin(node, 7, 8);
    node.raft.propose([Buffer.from('x')]);
    node.flush();
    for (const from of [2, 3]) node.raft.step(node.accept(from, 2));
    node.raft.step(confirm(node, 2, round));
    node.raft.step(confirm(node, 2, round));
    expect(readStates(node)).toEqual([]);
    node.raft.step(confirm(node, 3, round));
    expect(readStates(node)).toEqual([
      { token: 7, index: 1, failed: false },
      { token: 8, index: 1, failed: false },
    ]);
    expect(node.status.commit).toBe(2);
  });

  it('does not count replies to earlier heartbeats as confirmation', () => {
    const node = settled();
    const round = begin(node, 1);
    node.raft.step(confirm(node, 2, round - 1));
    node.raft.step(node.accept(2, 1));
    expect(readStates(node)).toEqual([]);
  });

  it('waits until it has committed an entry of its own term', () => {
    const node = new TestNode({ log: logOf(1, 1), term: 1, commit: 1 });
    node.lead(2);
    node.raft.readIndex(5);
    expect(only(node.flush(), 'heartbeat')).toEqual([]);
    node.raft.step(node.accept(2, 3));
    const [ready] = node.take();
    const round = one(ready?.messages ?? [], 'heartbeat', 2).readRound;
    node.raft.step(confirm(node, 2, round));
    expect(readStates(node)).toEqual([{ token: 5, index: 3, failed: false }]);
  });

  it('batches reads that arrive during a round into the next round', () => {
    const node = settled();
    const first = begin(node, 1);
    node.raft.readIndex(2);
    node.raft.readIndex(3);
    expect(only(node.flush(), 'heartbeat')).toEqual([]);
    node.raft.step(confirm(node, 2, first));
    const [ready] = node.take();
    expect(ready?.readStates.map((each) => each.token)).toEqual([1]);
    const second = one(ready?.messages ?? [], 'heartbeat', 2).readRound;
    expect(second).toBe(first + 1);
    node.raft.step(confirm(node, 3, second));
    expect(readStates(node).map((each) => each.token)).toEqual([2, 3]);
  });

  it('overlaps a few rounds if it may, and completes none by a reply to an earlier one', () => {
    const node = settled();
    node.raft.overlapReadRounds(true);
    const rounds = [1, 2, 3, 4].map((token) => begin(node, token));
    node.raft.readIndex(5);
    expect(only(node.flush(), 'heartbeat')).toEqual([]);
    const completed = rounds.map((round) => {
      // The reply to the second round is lost.
      if (round !== rounds[1]) node.raft.step(confirm(node, 2, round));
      return readStates(node).map(({ token }) => token);
    });
    expect(completed).toEqual([[1], [], [2, 3], [4]]);
  });

  it('retransmits the round with its heartbeats', () => {
    const node = settled();
    const round = begin(node, 1);
    node.tick(2);
    expect(one(node.flush(), 'heartbeat', 3).readRound).toBe(round);
  });

  it('responds immediately in a single-member cluster', () => {
    const node = new TestNode({ membership: voters(1) });
    node.lead();
    node.raft.readIndex(1);
    const [ready] = node.take();
    expect(ready?.readStates).toEqual([{ token: 1, index: 1, failed: false }]);
    expect(ready?.messages).toEqual([]);
  });

  it('needs both majorities during a joint change (dissertation §4.3)', () => {
    const node = new TestNode({ membership: { ...voters(1, 2, 3), learners: [id(4)] } });
    node.lead(2, 3);
    for (const from of [2, 3, 4]) {
      node.step(confirm(node, from, 0));
      node.step(node.accept(from, 1));
    }
    // Promoting the learner enters a joint configuration of {1, 2, 3, 4} and {1, 2, 3}.
    node.tick();
    node.tick();
    expect(node.raft.changeMembership({ kind: 'promote', id: id(4) }).refused).toBeUndefined();
    node.raft.readIndex(1);
    const round = only(node.flush(), 'heartbeat', 2).at(-1)?.readRound ?? 0;
    node.raft.step(confirm(node, 2, round));
    expect(readStates(node)).toEqual([]);
    node.raft.step(confirm(node, 4, round));
    expect(readStates(node)).toHaveLength(1);
  });

  it('confirms a read that can wait with its next regular heartbeat, or with a read that cannot', () => {
    const node = settled();
    node.raft.readIndex(1, true);
    expect(node.step(node.from('readIndexRequest', 3, { token: 2, canWait: true }))).toEqual([]);
    expect(node.raft.followers().map(({ pendingReads }) => pendingReads)).toEqual([0, 0]);
    for (let tick = 0; tick < node.raft.state.options.heartbeatTicks; tick++) node.raft.tick();
    const { readRound } = one(node.flush(), 'heartbeat', 2);
    expect(one(node.step(confirm(node, 2, readRound)), 'readIndexReply')).toMatchObject({ token: 2, refused: false });

    node.raft.readIndex(3, true);
    node.raft.step(confirm(node, 2, begin(node, 4)));
    expect(readStates(node).map(({ token }) => token)).toEqual([3, 4]);
  });

  it('serves read index requests from followers', () => {
    const node = settled();
    node.raft.step(node.from('readIndexRequest', 3, { token: 44 }));
    const round = one(node.flush(), 'heartbeat', 2).readRound;
    const reply = one(node.step(confirm(node, 2, round)), 'readIndexReply');
    expect(reply).toMatchObject({ to: 3, token: 44, index: 1, refused: false });
  });

  it('fails pending local and forwarded reads when it steps down', () => {
    const node = settled();
    begin(node, 1);
    node.raft.readIndex(2);
    node.raft.step(node.from('readIndexRequest', 3, { token: 44 }));
    node.raft.step(node.append({ term: inTerm(2), prevIndex: at(1), prevTerm: inTerm(1) }));
    const [ready] = node.take();
    expect(ready?.readStates).toEqual([
      { token: 1, index: 0, failed: true },
      { token: 2, index: 0, failed: true },
    ]);
    expect(one(ready?.messages ?? [], 'readIndexReply')).toMatchObject({ to: 3, token: 44, refused: true });
  });

  it('serves no reads if unknowingly deposed, and fails them at check-quorum', () => {
    const node = settled();
    begin(node, 1);
    node.tick(9);
    expect(readStates(node)).toEqual([]);
    node.tick(1);
    expect(readStates(node)).toEqual([{ token: 1, index: 0, failed: true }]);
  });
});

describe('a request that confirms the leadership', () => {
  const request = (node: TestNode, from: number) => node.from('readIndexRequest', from, { token: 44, confirms: true });
  const replies = (node: TestNode, message: RaftMessage) => only(node.step(message), 'readIndexReply');

  function leading(membership: Membership): TestNode {
    const node = new TestNode({ membership });
    const others = membership.voters.slice(1);
    node.lead(...others);
    for (const from of [...others, ...membership.learners]) {
      node.step(confirm(node, from, 0));
      node.step(node.accept(from, 1));
    }
    node.tick(2);
    node.flush();
    expect(node.status).toMatchObject({ role: 'leader', commit: 1 });
    return node;
  }

  it.each([[[1, 2]], [[1, 2, 3]]])('needs no round between the voters %j', (members) => {
    const node = settled(members);
    expect(node.step(request(node, 2))).toMatchObject([{ kind: 'readIndexReply', to: 2, index: 1, refused: false }]);
  });

  it.each<[string, Membership, number]>([
    ['one of four voters', voters(1, 2, 3, 4), 2],
    ['one of five voters', voters(1, 2, 3, 4, 5), 2],
    ['a learner', { ...voters(1, 2, 3), learners: [id(4)] }, 4],
    ['a member that was removed', voters(1, 2, 3), 4],
  ])('still waits for a round if it comes from %s', (_, membership, from) => {
    const node = leading(membership);
    expect(replies(node, request(node, from))).toEqual([]);
  });

  it.each([
    ['remove', voters(1, 2, 3, 4)],
    ['promote', { ...voters(1, 2, 3), learners: [id(4)] }],
  ] as const)('needs both majorities of a joint membership (%s)', (kind, membership) => {
    const node = leading(membership);
    expect(node.raft.changeMembership({ kind, id: id(4) }).refused).toBeUndefined();
    expect(node.status.membership.outgoing).not.toEqual([]);
    expect(replies(node, request(node, 2))).toEqual([]);
  });

  it('waits until the leader has committed an entry of its term', () => {
    const node = new TestNode({ log: logOf(1, 1), term: 1, commit: 1 });
    node.lead(2);
    expect(replies(node, request(node, 2))).toEqual([]);
  });

  it('is rejected if it comes from an earlier term', () => {
    const node = settled();
    expect(replies(node, { ...request(node, 2), term: inTerm(0) })).toMatchObject([{ refused: true }]);
  });

  it('completes no other read, because it may be delayed or a duplicate', () => {
    const node = settled();
    const delayed = request(node, 2);
    begin(node, 1);
    node.step(node.from('readIndexRequest', 3, { token: 45 }));
    node.raft.step(delayed);
    node.raft.step(delayed);
    const [ready] = node.take();
    expect([ready?.readStates, only(ready?.messages ?? [], 'readIndexReply', 3)]).toEqual([[], []]);
  });

  it.each([false, true])('is sent unless the follower is recovering (%s)', (recovering) => {
    const node = new TestNode({ term: 1, recovering });
    node.step(node.from('heartbeat', 2, { commit: at(0), readRound: 0, replicated: at(0) }));
    node.raft.readIndex(9);
    expect(one(node.flush(), 'readIndexRequest').confirms).toBe(recovering ? undefined : true);
  });
});

describe('a follower', () => {
  const follower = (): TestNode => {
    const node = new TestNode({ term: 1 });
    node.step(node.from('heartbeat', 2, { commit: at(0), readRound: 0, replicated: at(0) }));
    return node;
  };

  it('forwards a read to the leader and reports the result once', () => {
    const node = follower();
    node.raft.readIndex(9);
    expect(one(node.flush(), 'readIndexRequest')).toMatchObject({ to: 2, token: 9 });
    node.raft.step(node.from('readIndexReply', 2, { token: 9, index: at(12), refused: false }));
    node.raft.step(node.from('readIndexReply', 2, { token: 9, index: at(12), refused: false }));
    expect(readStates(node)).toEqual([{ token: 9, index: 12, failed: false }]);
  });

  it('fails the read if the recipient is no longer the leader', () => {
    const node = follower();
    node.raft.readIndex(9);
    node.raft.step(node.from('readIndexReply', 2, { token: 9, index: at(0), refused: true }));
    expect(readStates(node)).toEqual([{ token: 9, index: 0, failed: true }]);
  });

  it('rejects read index requests, including those from an earlier term', () => {
    const node = follower();
    expect(one(node.step(node.from('readIndexRequest', 3, { token: 5 })), 'readIndexReply').refused).toBe(true);
    const late = node.from('readIndexRequest', 3, { token: 6, term: inTerm(0) });
    expect(one(node.step(late), 'readIndexReply')).toMatchObject({ token: 6, refused: true, term: 1 });
  });

  it('fails reads immediately without a leader', () => {
    const node = new TestNode();
    node.raft.readIndex(3);
    expect(readStates(node)).toEqual([{ token: 3, index: 0, failed: true }]);
  });

  it.each<[string, (node: TestNode) => void]>([
    ['the leader changes', (node) => node.raft.step(node.append({ from: id(3), term: inTerm(2) }))],
    ['the term changes', (node) => node.raft.step(node.from('readIndexRequest', 3, { token: 1, term: inTerm(2) }))],
    ['the leader is gone', (node) => node.raft.peerGone(id(2))],
    ['the leader is silent', (node) => node.tick(20)],
  ])('fails pending reads when %s', (_, happen) => {
    const node = follower();
    node.raft.readIndex(9);
    node.flush();
    happen(node);
    expect(readStates(node)).toEqual([{ token: 9, index: 0, failed: true }]);
  });

  it('fails a read after an election timeout even if the leader is alive', () => {
    const node = follower();
    node.raft.readIndex(9);
    for (let ticks = 0; ticks < 10; ticks++) {
      expect(readStates(node)).toEqual([]);
      node.raft.step(node.from('heartbeat', 2, { commit: at(0), readRound: 0, replicated: at(0) }));
      node.tick();
    }
    expect(readStates(node)).toEqual([{ token: 9, index: 0, failed: true }]);
  });
});
