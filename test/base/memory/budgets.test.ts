import { expect, test } from 'vitest';
import { limits } from '../../../src/base/limits.js';
import { type BudgetName, minMemoryBytes, planMemory } from '../../../src/base/memory/budgets.js';
import { ProcessMemory } from '../../../src/base/memory/process-memory.js';
import { heapLimitFor, heapPerMember } from '../../../src/base/system/memory.js';

const MiB = 1024 ** 2;
const GiB = 1024 * MiB;

const factsOf = (hostBytes: number, members = 1) => ({
  hostBytes,
  members,
  heapBytes: heapLimitFor(heapPerMember(members, hostBytes)),
});
const sizes = [...Array.from({ length: 2_000 }, (_, i) => minMemoryBytes + i * MiB), 4 * GiB, 16 * GiB, 256 * GiB];

test('the quota and the default budgets together fit every supported size', () => {
  expect(sizes.filter((bytes) => planMemory(factsOf(bytes)).totalBytes > bytes)).toEqual([]);
  expect(planMemory(factsOf(192 * MiB)).totalBytes).toBeGreaterThan(192 * MiB);
});

test('members that share a small host divide it', () => {
  expect(planMemory(factsOf(768 * MiB, 3))).toEqual({ ...planMemory(factsOf(256 * MiB)), hostBytes: 768 * MiB });
});

test('a larger heap, and so a larger quota, leaves less for the budgets', () => {
  const plan = planMemory({ hostBytes: 512 * MiB, heapBytes: heapLimitFor(480 * MiB) });
  expect(plan.totalBytes).toBeLessThanOrEqual(512 * MiB);
  expect(plan.normal.pendingBytes).toBeLessThan(planMemory(factsOf(512 * MiB)).normal.pendingBytes);
});

test('the budgets keep their relations at every size, also during a shortage', () => {
  const largestCommandBytes = limits.zookeeperMaxRequestBytes + limits.entryBytes;
  const broken = sizes.flatMap((bytes) => {
    const { normal, short } = planMemory(factsOf(bytes));
    return [normal, short].flatMap((each) =>
      Object.entries({
        'one connection leaves room for others': 2 * each.queueBytes <= each.pendingBytes + 128 * 1024,
        'a queue holds the largest command': each.queueBytes > largestCommandBytes,
        'the log tail holds the entries in flight': each.logTailBytes > each.inflightBytes,
        'resent commands leave room in the peer queue':
          2 * (each.forwardBytes + limits.appendBytes + largestCommandBytes) < each.peerQueueBytes,
        'the peer queue holds the largest message': each.peerQueueBytes > limits.peerMessageBytes,
        'the largest request can be received': each.requestBufferBytes > limits.httpBodyBytes,
        'a connection can hold the largest request': each.watchMemoryBytes / 2 > limits.clientMessageBytes,
        'the largest value can be read':
          Math.min(each.etcdResponseBytes, each.gatewayResponseBytes) > largestCommandBytes,
      }).flatMap(([rule, holds]) => (holds ? [] : `${bytes / MiB} MiB: ${rule}`)),
    );
  });
  expect(broken).toEqual([]);
});

test.each([
  ['2 GiB', factsOf(2 * GiB)],
  ['2 GiB, less what the kernel takes', factsOf(1_900 * MiB)],
  ['2 GiB and a heap that is too large', { hostBytes: 2 * GiB, heapBytes: 4 * GiB }],
])('a host with %s has budgets of full size', (_what, facts) => {
  const { normal } = planMemory(facts);
  const quarter = Math.floor(facts.heapBytes / 4 / MiB) * MiB;
  expect(normal).toMatchObject({
    requestBufferBytes: 256 * MiB,
    responseBufferBytes: quarter,
    watchMemoryBytes: quarter,
    pendingBytes: 64 * MiB,
    queueBytes: 32 * MiB,
    forwardBytes: 8 * MiB,
    inflightBytes: 8 * MiB,
    logTailBytes: 32 * MiB,
    memtableBytes: 8 * MiB,
    valueCacheBytes: 64 * MiB,
    recentChangesBytes: 16 * MiB,
    contentCacheBytes: 8 * MiB,
    peerQueueBytes: 32 * MiB,
    etcdResponseBytes: 512 * MiB,
  });
});

test('three members on a host with 2 GiB keep them too', () => {
  expect(planMemory(factsOf(2 * GiB, 3)).normal.pendingBytes).toBe(64 * MiB);
});

test("an operator's limit stays, also during a shortage, and changes no other budget", () => {
  const facts = factsOf(512 * MiB);
  const plain = planMemory(facts);
  const plan = planMemory({ ...facts, configured: { requestBufferBytes: GiB, watchMemoryBytes: undefined } });
  expect(plan.normal).toEqual({ ...plain.normal, requestBufferBytes: GiB });
  expect(plan.short.requestBufferBytes).toBe(GiB);
  expect(plan.totalBytes).toBe(plain.totalBytes - plain.normal.requestBufferBytes + GiB);
});

test('only a rejection that more memory would avoid is counted', () => {
  const count = (hostBytes: number, name: BudgetName, isShort = false): number => {
    const memory = new ProcessMemory();
    memory.start({ ...factsOf(hostBytes), configured: { watchMemoryBytes: MiB } });
    memory.isShort = isShort;
    memory.onRejected(name);
    return memory.rejections;
  };
  expect(count(512 * MiB, 'pendingBytes')).toBe(1);
  expect(count(512 * MiB, 'watchMemoryBytes')).toBe(0);
  expect(count(4 * GiB, 'pendingBytes')).toBe(0);
  expect(count(4 * GiB, 'pendingBytes', true)).toBe(1);
});
