/** Members whose disk syncs take three seconds, three times the election timeout. */
import { Client, credentials } from '@grpc/grpc-js';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { probePath } from '../../src/client/connection/probed-channel.js';
import { TestCluster } from '../support/cluster.js';

const syncMs = 3_000;

/**
 * Clients probe a member that keeps them waiting, and the first probe loads its health service. On a starved host, that
 * blocks both followers for longer than an election timeout.
 */
async function loadHealthService(address: string): Promise<void> {
  const client = new Client(address, credentials.createInsecure());
  const same = (bytes: Buffer) => bytes;
  const error = await new Promise((resolve) =>
    client.makeUnaryRequest(probePath, same, same, Buffer.alloc(0), resolve),
  );
  client.close();
  expect(error).toBeNull();
}

describe('when all disks are slow', () => {
  let cluster: TestCluster;
  beforeEach(async () => {
    cluster = await TestCluster.start({ timers: 'default', slowSyncs: true });
  });
  afterEach(() => cluster.stop());

  /** Sends a write and a read through every member concurrently. */
  async function expectAllServed(round: string, timeoutMs: number): Promise<void> {
    const responses = cluster.members.flatMap(({ name }) => {
      const client = cluster.client(name);
      return [
        client.config.put(`slow/${name}`, round, { timeoutMs }),
        client.config.get(`slow/${name}`, { timeoutMs }),
      ];
    });
    await Promise.all(responses);
  }

  it('the leader stays and all requests succeed, and a leader failure takes one election', async () => {
    const client = cluster.client();
    for (const member of cluster.members) await loadHealthService(member.client);
    await expectAllServed('fast', 30_000);
    const leader = await cluster.leader();
    const { term } = await client.cluster.status();
    await cluster.setSyncDelay(syncMs);
    for (const round of ['one', 'two', 'three']) await expectAllServed(round, 30_000);
    expect(await client.cluster.status()).toMatchObject({ leaderName: leader, term });

    await cluster.kill(leader);
    cluster.boot(leader);
    await expectAllServed('after the election', 60_000);
    const next = await client.cluster.status();
    await expectAllServed('once more', 30_000);
    expect(await client.cluster.status()).toMatchObject({ leaderName: next.leaderName, term: next.term });
  }, 300_000);
});
