/** A Raft snapshot transfer that stalls or falls behind must not hold the sender's or the receiver's disk. */
import { afterEach, describe, expect, it, vi } from 'vitest';
import { present } from '../../../src/base/assert.js';
import { limits } from '../../../src/base/limits.js';
import { MemoryCluster, type TestMember, tickMs } from '../harness.js';

const value = Buffer.alloc(64 * 1024);
const stallTicks = 100;
const bounds = {
  trimBytes: value.length,
  trimPoints: 1,
  untruncatedLogBytes: 0,
  snapshotStallMs: stallTicks * tickMs,
  snapshotLogBytes: 20 * value.length,
};
const chunkEntries = limits.snapshotChunkBytes / value.length;
let cluster: MemoryCluster;

afterEach(() => {
  for (const member of cluster.members) expect(member.fatal).toBeUndefined();
});

async function write(leader: TestMember, entries: number, bytes = value): Promise<void> {
  for (let n = 0; n < entries; n++) {
    leader.put('key', bytes);
    await cluster.tick();
  }
}

/** Holds back the steps of a transfer. */
class Gate {
  private readonly waiting: (() => void)[] = [];
  private isOpen = false;

  get isHolding(): boolean {
    return this.waiting.length > 0;
  }

  async pass(): Promise<void> {
    if (!this.isOpen) await new Promise<void>((resolve) => this.waiting.push(resolve));
  }

  step(): void {
    this.waiting.shift()?.();
  }

  open(): void {
    this.isOpen = true;
    while (this.isHolding) this.step();
  }
}

/** Starts a transfer of about eight chunks, which one of its ends reads or stages only as the gate allows. */
async function heldTransfer(held: 'sender' | 'receiver', snapshotLogBytes = bounds.snapshotLogBytes, others = {}) {
  cluster = await MemoryCluster.start({
    keepLogBytes: 2 * value.length,
    bounds: { ...bounds, snapshotLogBytes, ...others },
  });
  const leader = present(cluster.leader, 'there is a leader');
  const follower = present(cluster.followers[0], 'there is a follower');
  cluster.isolate(follower);
  await write(leader, 8 * chunkEntries);

  const gate = new Gate();
  const seen = { opened: 0, closed: 0, staged: 0, discarded: 0 };
  const source = present(leader.store, 'the leader runs');
  const openSnapshot = source.openSnapshot.bind(source);
  vi.spyOn(source, 'openSnapshot').mockImplementation(async () => {
    const snapshot = await openSnapshot();
    const [chunks, close] = [snapshot.chunks.bind(snapshot), snapshot.close.bind(snapshot)];
    // The consistency check also opens snapshots, but does not stream them.
    vi.spyOn(snapshot, 'chunks').mockImplementation(() => {
      seen.opened++;
      // Only the first call counts: a snapshot that was read to its end also closes itself.
      vi.spyOn(snapshot, 'close').mockImplementationOnce(() => close().then(() => void seen.closed++));
      return (async function* () {
        for await (const chunk of chunks()) {
          yield chunk;
          if (held === 'sender') await gate.pass();
        }
      })();
    });
    return snapshot;
  });
  const target = present(follower.store, 'the follower runs');
  const stageSnapshot = target.stageSnapshot.bind(target);
  vi.spyOn(target, 'stageSnapshot').mockImplementation(async () => {
    const staged = await stageSnapshot();
    seen.staged++;
    return {
      get era() {
        return staged.era;
      },
      write: (chunk) => staged.write(chunk).then(() => (held === 'receiver' ? gate.pass() : undefined)),
      commit: (...given) => staged.commit(...given),
      abort: () => staged.abort().then(() => void seen.discarded++),
    };
  });
  cluster.heal();
  await cluster.until('the transfer is held', () => gate.isHolding);

  const logLength = () => leader.running.status().lastIndex - leader.running.status().firstIndex + 1;
  const recovers = async () => {
    gate.open();
    await cluster.until('the follower has caught up', () => follower.versionOf('key') === leader.versionOf('key'));
    expect(seen.closed).toBe(seen.opened);
  };
  return { leader, follower, gate, seen, logLength, recovers };
}

it('closes the snapshot and trims the log when the receiver stops reading, and retries slowly', async () => {
  const { leader, seen, logLength, recovers } = await heldTransfer('receiver');
  await write(leader, 10);
  expect([seen.closed, logLength() >= 10]).toEqual([0, true]);
  await cluster.until('the snapshot is closed', () => seen.closed === 1, stallTicks);
  await write(leader, 2);
  expect(logLength()).toBeLessThan(10);
  await cluster.tick((2 * limits.snapshotRetryMs) / tickMs);
  expect(seen.opened).toBeLessThanOrEqual(3);
  await recovers();
});

it('limits the log that a stalled receiver pins, long before the timeout', async () => {
  const { leader, logLength, recovers } = await heldTransfer('receiver');
  for (let n = 0; n < 50; n++) {
    await write(leader, 1);
    expect(logLength()).toBeLessThan(20 + 2 * chunkEntries + 5);
  }
  await recovers();
});

it.each([
  ['low', 512, 1],
  ['full', 1, 6],
])('pins less log while the disk is %s', async (_state, freeMiB, chunks) => {
  const { leader, gate, seen } = await heldTransfer('receiver', Number.POSITIVE_INFINITY);
  for (let n = 1; n < chunks; n++) {
    gate.step();
    await cluster.tick();
  }
  // More than 8 MiB plus one chunk, but less than 8 MiB plus six chunks.
  await write(leader, 18, Buffer.alloc(512 * 1024));
  expect(seen.closed).toBe(0);
  leader.disk.freeBytes = freeMiB * 2 ** 20;
  await cluster.until('the snapshot is closed', () => seen.closed === 1, stallTicks / 2);
});

it('finishes a transfer that is slow but outpaces the writes', async () => {
  const { leader, gate, seen, recovers } = await heldTransfer('receiver');
  while (gate.isHolding) {
    await write(leader, chunkEntries - 1);
    await cluster.tick(stallTicks / 2);
    gate.step();
    await cluster.tick();
  }
  await recovers();
  expect(seen).toEqual({ opened: 1, closed: 1, staged: 1, discarded: 0 });
});

it('closes the snapshot once it is sent, and does not wait forever for the reply', async () => {
  const { leader, follower, gate, seen, logLength, recovers } = await heldTransfer('receiver');
  cluster.passes = ({ what }) => what !== 'snapshotAnswer';
  gate.open();
  await cluster.until('the snapshot is installed', () => follower.versionOf('key') > 0);
  expect(seen.closed).toBe(1);
  await write(leader, 10);
  await cluster.until('the log is trimmed', () => logLength() < 10);
  await recovers();
});

it('discards the staged data when the sender stalls, and accepts its next attempt', async () => {
  const { leader, seen, recovers } = await heldTransfer('sender');
  // A stalled sender does not cancel the stream either.
  vi.spyOn(leader.running, 'tick').mockImplementation(() => {});
  // No other leader may be elected, because its snapshot would replace the stalled one.
  cluster.passes = ({ what }) => what !== 'message';
  await cluster.until('the staged data is discarded', () => seen.discarded === 1, stallTicks + 2);
  vi.mocked(leader.running.tick).mockRestore();
  cluster.heal();
  await recovers();
});

describe('a follower that has installed a slow snapshot', () => {
  /** It is 15 entries behind, and gets one more for each disk write that the test completes. */
  async function installed() {
    const transfer = await heldTransfer('receiver', bounds.snapshotLogBytes, { appendBytes: 1, inflightAppends: 1 });
    const { leader, follower, gate } = transfer;
    await write(leader, 15);
    follower.stuckAt = (synced) => synced && follower.versionOf('key') > 0;
    gate.open();
    await cluster.until('the snapshot is installed', () => follower.versionOf('key') > 0);
    return transfer;
  }

  it('catches up from the log, although the writes go on', async () => {
    const { leader, follower, seen, logLength } = await installed();
    for (let round = 0; round < 30; round++) {
      await write(leader, 1);
      for (let n = 0; n < 3; n++) await follower.finishWrite();
    }
    expect([follower.versionOf('key'), seen.opened]).toEqual([leader.versionOf('key'), 1]);
    await follower.crash();
    await write(leader, 20);
    expect(logLength()).toBeLessThan(10);
  });

  it.each(['dies', 'stalls'])('pins no more log than its transfer could if it %s', async (fault) => {
    const { leader, follower, logLength } = await installed();
    if (fault === 'dies') await follower.crash();
    await cluster.tick(5);
    expect(logLength()).toBeGreaterThan(10);
    // Without ticks, only the limit on bytes applies.
    for (let n = 0; n < 10 * chunkEntries; n++) {
      leader.put('key', value);
      await cluster.settle();
    }
    await cluster.tick(2);
    expect(logLength()).toBeLessThan(10);
  });

  it('releases the log of an idle leader once it has stalled', async () => {
    const { logLength } = await installed();
    await cluster.tick(stallTicks - 10);
    expect(logLength()).toBeGreaterThan(10);
    await cluster.until('the log is trimmed', () => logLength() < 10, 20);
  });
});
