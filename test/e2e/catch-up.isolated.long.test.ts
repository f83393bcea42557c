import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { TestCluster } from '../support/cluster.js';
import { expectEqualStates } from '../support/equal-states.js';
import { until } from '../support/until.js';
import { writeMany } from '../support/write-many.js';

describe('a member that was down', () => {
  let cluster: TestCluster;
  beforeEach(async () => {
    cluster = await TestCluster.start({ settings: 'retention: { log: 1MiB }' });
  });
  afterEach(() => cluster.stop());

  it('catches up from the log', async () => {
    const away = cluster.others(await cluster.leader())[0] as string;
    await cluster.kill(away);
    await writeMany(cluster.client(...cluster.others(away)), { count: 500, bytes: 100 });
    cluster.boot(away);
    await expectEqualStates(cluster);
  });

  it('catches up from a Raft snapshot under write load if the log was truncated', async () => {
    const away = cluster.others(await cluster.leader())[0] as string;
    await cluster.kill(away);
    const writer = cluster.client(...cluster.others(away));
    // The log is truncated in steps of 8 to 14 MiB, depending on entry sizes.
    await writeMany(writer, { count: 1_200, bytes: 16_000 });
    await until('the log is trimmed', async () => (await writer.cluster.status()).firstIndex > 1);
    cluster.boot(away);
    const during = writeMany(writer, { count: 500, bytes: 1_000 });
    await until(
      'the Raft snapshot is installed',
      () => cluster.output(away).includes('installed a Raft snapshot'),
      30_000,
    );
    await during;
    await expectEqualStates(cluster);
  });

  it('restarts with an empty directory and does not vote before it has caught up', async () => {
    await writeMany(cluster.client(), { count: 200, bytes: 100 });
    const lost = cluster.others(await cluster.leader())[0] as string;
    await cluster.kill(lost);
    await cluster.removeData(lost);
    cluster.boot(lost);
    await until('it notices', () => cluster.output(lost).includes('catching up before voting'));
    await expectEqualStates(cluster);
    await until('it is a full member again', async () => !(await cluster.client(lost).cluster.status()).recovering);
    const leader = await cluster.leader();
    await cluster.kill(leader);
    // The survivors, including the recovered member, still form a quorum.
    await cluster.client(...cluster.others(leader)).config.put('test/after', 'x');
    expect(await cluster.leader()).not.toBe(leader);
  });
});
