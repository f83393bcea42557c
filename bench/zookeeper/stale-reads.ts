/** How often a follower misses a write that the leader has just acknowledged. ZooKeeper's guarantees allow it. */
import { Client, sendFourLetterWord } from '../../test/protocols/zookeeper/client.js';

/**
 * Writes at the leader and then reads at once from a follower, and returns the number of stale reads.
 * @param burst the number of writes before each read
 */
export async function countStaleReads(endpoints: readonly string[], tries: number, burst: number): Promise<number> {
  const summaries = await Promise.all(endpoints.map((address) => sendFourLetterWord(address, 'srvr')));
  const open = (mode: string) =>
    Client.openWithRetry(endpoints[summaries.findIndex((text) => text.includes(`Mode: ${mode}`))] ?? '');
  const [writer, reader] = [await open('leader'), await open('follower')];
  let stale = 0;
  for (let round = 0; round < tries; round++) {
    const data = `${writer.terms.id}-${round}`;
    for (let left = burst; left > 0; left--) await writer.must('setData', '/', { data: left === 1 ? data : '' });
    if ((await reader.must('getData')).data !== data) stale++;
  }
  await Promise.all([writer.wire.close(), reader.wire.close()]);
  return stale;
}
