import { afterEach, expect, it } from 'vitest';
import { QuorateError, type Reason } from '../../../src/base/errors.js';
import type { MemberId } from '../../../src/base/ids.js';
import type { MemberChangeRequest, MemberInfo } from '../../../src/replica/types.js';
import { MemoryCluster, type TestMember } from '../harness.js';

let cluster: MemoryCluster;
afterEach(() => cluster.stop());

const newcomer = {
  kind: 'add',
  name: 'n4',
  clientAddress: '127.0.0.1:7104',
  peerAddress: '127.0.0.1:7204',
  promote: false,
  replaces: undefined,
} as const;

function namesAt({ running }: TestMember): readonly string[] {
  return running.members.map(({ name }) => name);
}

const bare = { ...newcomer, name: '', clientAddress: '' };

/**
 * Requests a membership change at any member, which forwards it to the leader. Returns the member ID or the error
 * reason.
 */
async function changed(member: TestMember, change: MemberChangeRequest): Promise<MemberId | Reason> {
  let result: MemberId | Reason | undefined;
  member.running.changeMembership(change, cluster.now + 60_000).then(
    (id) => {
      result = id;
    },
    (error: unknown) => {
      result = error instanceof QuorateError ? error.reason : 'BUG';
    },
  );
  await cluster.until('the change is answered', () => result !== undefined);
  return result ?? 'BUG';
}

function infoAt({ running }: TestMember, member: MemberId | Reason): MemberInfo | undefined {
  return running.members.find(({ id }) => id === member);
}

it('adding a member right after the first election keeps the initial members, which are not yet in the log', async () => {
  cluster = new MemoryCluster();
  for (const member of cluster.members) await member.start();
  const leader = await cluster.elected();
  const added = leader.running.changeMembership(newcomer, cluster.now + 60_000);
  await cluster.settle();
  let responded = false;
  added.then(() => {
    responded = true;
  }, expect.unreachable);
  await cluster.until('the member is added', () => responded);
  await cluster.converged();
  for (const member of cluster.members) expect(namesAt(member)).toEqual(['n1', 'n2', 'n3', 'n4']);
});

it('a member added by peer address alone keeps its ID and gets its name when it joins', async () => {
  cluster = await MemoryCluster.start();
  const [asked] = cluster.followers as [TestMember];
  const id = await changed(asked, bare);
  await cluster.converged();
  for (const member of cluster.members)
    expect(infoAt(member, id)).toEqual({
      id,
      name: '',
      clientAddress: '',
      peerAddress: '127.0.0.1:7204',
      learner: true,
    });
  const hash = asked.running.membersHash;
  // The member was added as a permanent learner, which the joining process does not know.
  expect(await changed(asked, { ...newcomer, promote: true })).toBe(id);
  await cluster.converged();
  for (const member of cluster.members) {
    expect(namesAt(member)).toEqual(['n1', 'n2', 'n3', 'n4']);
    expect(infoAt(member, id)).toMatchObject({ clientAddress: '127.0.0.1:7104', learner: true });
  }
  expect(asked.running.membersHash).not.toBe(hash);
  expect(asked.running.components.peers.applied).toMatchObject({
    learners: [id],
    records: [{}, {}, {}, { promote: false }],
  });
  // A retry, as after a lost response.
  expect(await changed(asked, newcomer)).toBe(id);
  expect(await changed(asked, bare)).toBe('MEMBER_EXISTS');
});

it("a joining member cannot claim an entry with another member's name or address, or to replace a third member", async () => {
  cluster = await MemoryCluster.start();
  const { leader = cluster.member(1) } = cluster;
  const id = await changed(leader, bare);
  const first = infoAt(leader, 1 as MemberId) as MemberInfo;
  expect(await changed(leader, { ...newcomer, name: 'N1' })).toBe('MEMBER_EXISTS');
  expect(await changed(leader, { ...newcomer, clientAddress: first.clientAddress })).toBe('MEMBER_EXISTS');
  expect(await changed(leader, { ...newcomer, replaces: first.id })).toBe('MEMBER_EXISTS');
  // A second unnamed member gets its own ID.
  const other = await changed(leader, { ...bare, peerAddress: '127.0.0.1:7205' });
  expect(infoAt(leader, other)).toMatchObject({ name: '', peerAddress: '127.0.0.1:7205' });
  expect(other).not.toBe(id);
  // A member that never started cannot have caught up.
  expect(await changed(leader, { kind: 'promote', id: id as MemberId })).toBe('MEMBER_NOT_READY');
  expect(await changed(leader, { kind: 'remove', id: id as MemberId })).toBe(id);
  // After the removal, a join creates a new member.
  expect(await changed(leader, newcomer)).not.toBe(id);
});

it('updating a peer address takes effect on all members and changes nothing else', async () => {
  cluster = await MemoryCluster.start();
  const [asked] = cluster.followers as [TestMember];
  const id = (await changed(asked, newcomer)) as MemberId;
  const describe = { kind: 'describe', id, peerAddress: '127.0.0.1:7999' } as const;
  expect(await changed(asked, describe)).toBe(id);
  await cluster.converged();
  for (const member of cluster.members)
    expect(infoAt(member, id)).toMatchObject({
      name: 'n4',
      clientAddress: '127.0.0.1:7104',
      peerAddress: '127.0.0.1:7999',
    });
  expect(await changed(asked, describe)).toBe(id);
  expect(await changed(asked, { ...describe, peerAddress: '127.0.0.1:7201' })).toBe('MEMBER_EXISTS');
  expect(await changed(asked, { ...describe, id: 4711 as MemberId })).toBe('MEMBER_NOT_FOUND');
  // For an initial member, the address in the settings still wins. Members without that setting use the address in the
  // log.
  expect(await changed(asked, { ...describe, id: 1 as MemberId, peerAddress: '127.0.0.1:7998' })).toBe(1);
  expect(infoAt(asked, 1 as MemberId)?.peerAddress).toBe('127.0.0.1:7201');
  expect(asked.running.components.peers.applied.records?.[0]?.peerAddress).toBe('127.0.0.1:7998');
});
