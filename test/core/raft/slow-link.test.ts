/** On a slow link, one message can take many election timeouts and block all later messages. */
import { expect, it } from 'vitest';
import { id, only, TestNode } from './harness.js';

/** Simulates a transfer that lasts five election timeouts and returns the messages that the receiver sent. */
function receiveSlowly(member: TestNode, from: number) {
  return Array.from({ length: 5 * member.raft.state.options.electionTicks }).flatMap(() => {
    member.tick();
    member.raft.peerSending(id(from));
    return member.flush();
  });
}

function following(leader: number): TestNode {
  const member = new TestNode();
  member.step(member.append({ from: id(leader) }));
  return member;
}

it('a follower waits for a slow message from the leader, and campaigns once data stops arriving', () => {
  const member = following(2);
  expect(only(receiveSlowly(member, 2), 'preVoteRequest')).toEqual([]);
  member.tick(2 * member.raft.state.options.electionTicks);
  expect(member.status.role).toBe('preCandidate');
});

it('a slow message from another follower does not reset the election timer', () => {
  const member = following(2);
  receiveSlowly(member, 3);
  expect(member.status.role).toBe('preCandidate');
});

it('replies sent during a slow append keep the leader in place without committing or resending entries', () => {
  const leader = new TestNode();
  leader.lead(2);
  const { term, commit } = leader.status;
  const { electionTicks, heartbeatTicks } = leader.raft.state.options;
  const signs = receiveSlowly(following(2), 2);
  expect(signs).toHaveLength(Math.floor((5 * electionTicks) / heartbeatTicks));
  for (const sign of signs) {
    leader.tick(heartbeatTicks);
    expect(only(leader.step({ ...sign, from: id(2), to: id(1), term }), 'appendRequest')).toEqual([]);
  }
  expect(leader.status).toMatchObject({ role: 'leader', commit });
});

it('a slow message from a follower keeps the leader in place but confirms no read', () => {
  const leader = new TestNode();
  leader.lead(2);
  leader.step(leader.accept(2, leader.status.lastIndex));
  leader.raft.readIndex(7);
  receiveSlowly(leader, 2);
  expect(leader.status.role).toBe('leader');
  expect(leader.raft.state.readRounds).toHaveLength(1);
});
