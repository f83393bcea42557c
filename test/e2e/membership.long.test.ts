/** Membership changes in a running cluster (see docs/internals/replication.md). */
import { afterEach, describe, expect, it } from 'vitest';
import { ExitCode } from '../../src/base/errors.js';
import type { ClusterMember } from '../../src/client/index.js';
import { TestCluster } from '../support/cluster.js';
import { expectEqualStates } from '../support/equal-states.js';
import { fatalMessageOf } from '../support/member-run.js';
import { freePorts } from '../support/ports.js';
import { until } from '../support/until.js';
import { Workload } from '../support/workload.js';

let cluster: TestCluster;
afterEach(() => cluster.stop());

async function membersOf(): Promise<readonly ClusterMember[]> {
  const { members } = await cluster.client().cluster.members();
  return members;
}

async function untilVoters(...names: string[]): Promise<void> {
  await until(`the voters are ${names.join(', ')}`, async () => {
    const voters = (await membersOf()).filter(({ learner }) => !learner).map(({ name }) => name);
    return voters.toSorted().join() === names.toSorted().join();
  });
}

describe('under load', () => {
  it('the cluster grows from 1 to 3 to 5 members and shrinks to 3, despite a kill, without failures or data loss', async () => {
    cluster = await TestCluster.start({ members: 1, timers: 'patient' });
    const first = new Workload([cluster.client('n1')], 8, 'first', 60_000);
    const loads = [first];
    await until('writes flow', () => first.acknowledged > 100);
    await cluster.join('n2');
    await cluster.join('n3');
    await untilVoters('n1', 'n2', 'n3');
    const second = new Workload([cluster.client('n2', 'n3', 'n1')], 8, 'second', 60_000);
    loads.push(second);
    await cluster.join('n4');
    await cluster.join('n5');
    await untilVoters('n1', 'n2', 'n3', 'n4', 'n5');
    const before = second.acknowledged;
    await cluster.kill('n4');
    const client = cluster.client();
    await client.cluster.removeMember('n4');
    await client.cluster.removeMember(await cluster.leader());
    await until('writes flow on', () => second.acknowledged > before + 200);
    await Promise.all(loads.map((load) => load.stop()));
    const left = (await membersOf()).map(({ name }) => name);
    expect(left).toHaveLength(3);
    for (const load of loads) {
      expect(load.failures).toEqual([]);
      expect(await load.violations(cluster.client(...left))).toEqual([]);
    }
  });
});

describe('members', () => {
  it('stop when removed, the leader after a handover, and the last voter cannot be removed', async () => {
    cluster = await TestCluster.start();
    const client = cluster.client();
    await client.config.put('a/b', 'x');
    const leader = await cluster.leader();
    await client.cluster.removeMember(leader);
    expect(await cluster.exitCode(leader)).toBe(0);
    expect(cluster.output(leader)).toContain(`${leader} was removed from the cluster and is stopping`);
    expect(cluster.output(leader)).toMatch(/save its audit log \S+audit, .* wipe its data directory /);
    const follower = cluster.others(await cluster.leader()).find((name) => name !== leader) ?? '';
    await client.cluster.removeMember(follower);
    expect(await cluster.exitCode(follower)).toBe(0);
    const [last] = await membersOf();
    await expect(client.cluster.removeMember(last?.name ?? '')).rejects.toMatchObject({
      reason: 'QUORUM_AT_RISK',
      message: expect.stringContaining('the last voter cannot be removed'),
    });
    expect((await client.config.get('a/b'))?.text()).toBe('x');

    // Removed members cannot rejoin, with or without their data.
    cluster.boot(follower);
    expect(await cluster.exitCode(follower)).toBe(0);
    await cluster.removeData(leader);
    cluster.boot(leader);
    expect(await cluster.exitCode(leader)).toBe(0);
  });

  it('are not removed if that would lose the quorum, but dead ones are', async () => {
    // The rejection takes an election timeout, which is long enough for the client to try the second member too.
    cluster = await TestCluster.start({ timers: 'patient' });
    const leader = await cluster.leader();
    const [dead, healthy] = cluster.others(leader) as [string, string];
    await cluster.kill(dead);
    const client = cluster.client(leader, healthy);
    await expect(client.cluster.removeMember(healthy)).rejects.toMatchObject({
      reason: 'QUORUM_AT_RISK',
      message: expect.stringMatching(`of the 2 remaining voters .* only ${leader} is; bring ${dead} back`),
    });
    await client.cluster.removeMember(dead);
    expect((await membersOf()).map(({ name }) => name).toSorted()).toEqual([healthy, leader].toSorted());
    await client.config.put('a/b', 'x');
    await expect(client.cluster.removeMember('nobody')).rejects.toMatchObject({ reason: 'MEMBER_NOT_FOUND' });
  });

  it('that lost their data are replaced in one change, with the same name and a new ID', async () => {
    cluster = await TestCluster.start();
    const client = cluster.client();
    await client.cluster.upgrade();
    const before = await membersOf();
    const gone = cluster.others(await cluster.leader())[0] ?? '';
    const { id, clientAddress, peerAddress } = before.find(({ name }) => name === gone) ?? {};
    await cluster.kill(gone);
    await cluster.removeData(gone);
    const successor = { name: gone, clientAddress: clientAddress ?? '', peerAddress: peerAddress ?? '' };
    const since = new Date();
    const added = await client.cluster.replaceMember(gone, successor);
    expect(added).toMatchObject({ ...successor, learner: true });
    expect(added.id).not.toBe(id);
    cluster.rejoin(gone);
    cluster.boot(gone);
    await until('it has taken the place', async () => {
      const members = await membersOf();
      return members.length === 3 && members.some((member) => member.id === added.id && !member.learner);
    });
    const { changes } = await client.changes.list({ kinds: ['member'], since });
    expect(changes.toReversed()).toMatchObject([
      { action: 'added', name: gone, automatic: false },
      { action: 'removed', name: gone, automatic: true },
      { action: 'promoted', name: gone, automatic: true },
    ]);
    await client.config.put('a/b', 'x');
    await expectEqualStates(cluster);
  });

  it('that stay learners serve watches and reads, can be promoted manually, and survive a full restart', async () => {
    cluster = await TestCluster.start();
    const client = cluster.client();
    const [address, peer] = await freePorts(2);
    const newcomer = { name: 'n4', clientAddress: `127.0.0.1:${address}`, peerAddress: `127.0.0.1:${peer}` };
    await client.cluster.addMember(newcomer, { stayLearner: true });
    expect(await client.cluster.addMember(newcomer)).toMatchObject({ name: 'n4', learner: true });
    await expect(client.cluster.promoteMember('n4')).rejects.toMatchObject({ reason: 'MEMBER_NOT_READY' });
    await expect(client.cluster.addMember({ ...newcomer, name: 'n5' })).rejects.toMatchObject({
      reason: 'MEMBER_EXISTS',
    });
    cluster.rejoin('n4', newcomer);
    cluster.boot('n4');
    await cluster.leader();
    const learner = cluster.client('n4');
    const { version } = await client.config.put('a/b', 'x');
    expect(await learner.config.get('a/b')).toMatchObject({ version });
    for await (const event of learner.config.watch({ namespace: 'a' })) {
      expect(event).toMatchObject({ kind: 'snapshot', items: [{ key: 'b' }] });
      break;
    }
    await until('it can be promoted', () =>
      client.cluster.promoteMember('n4').then(
        () => true,
        () => false,
      ),
    );
    await untilVoters('n1', 'n2', 'n3', 'n4');
    const names = cluster.members.map(({ name }) => name);
    await Promise.all(names.map((name) => cluster.kill(name)));
    for (const name of names) cluster.boot(name);
    await cluster.leader();
    await client.config.put('a/b', 'y');
    await expectEqualStates(cluster);
  });

  it('with an empty directory cannot rejoin as the voters they were', async () => {
    cluster = await TestCluster.start();
    await cluster.join('n4');
    await untilVoters('n1', 'n2', 'n3', 'n4');
    await cluster.kill('n4');
    await cluster.removeData('n4');
    const from = cluster.output('n4').length;
    cluster.boot('n4');
    const sentence = await fatalMessageOf(cluster, 'n4', ExitCode.DATA, from);
    expect(sentence).toContain('n4 is a voter, but its data directory is empty');
    expect(sentence).toContain('quorate cluster replace n4 n4 --client');
  });
});
