import { expect, test, vi } from 'vitest';
import { present } from '../../src/base/assert.js';
import { MemoryCluster } from './harness.js';

/** Writes a key through one member, and returns whether the leader had applied it when it sent the first commit notice. */
async function appliesBeforeNotice(through: 'leader' | 'follower') {
  const cluster = await MemoryCluster.start();
  await cluster.converged();
  const leader = present(cluster.leader, 'there is a leader');
  const { commitIndex } = leader.running.status();
  const versions: number[] = [];
  vi.spyOn(present(leader.transport, 'the leader runs'), 'flush').mockImplementation(() => {
    if (leader.running.status().commitIndex > commitIndex) versions.push(leader.versionOf('key'));
  });
  const writer = through === 'leader' ? leader : present(cluster.followers[0], 'there is a follower');
  const response = writer.put('key');
  await cluster.settle();
  expect(response.status).toBe('OK');
  expect(versions).not.toEqual([]);
  return versions[0] === 1;
}

test("a leader tells the followers of a commit before it applies another member's write", async () => {
  expect(await appliesBeforeNotice('follower')).toBe(false);
});

test('a leader responds to its own client first', async () => {
  expect(await appliesBeforeNotice('leader')).toBe(true);
});
