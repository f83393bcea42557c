import { expect, test, vi } from 'vitest';
import { silentLog } from '../../src/base/log.js';
import { ProcessMemory, ResponseClaim } from '../../src/base/memory/process-memory.js';
import { heapLimitFor, heapPerMember } from '../../src/base/system/memory.js';
import type { MemoryGauges } from '../../src/base/system/memory-use.js';
import { MemoryMonitor } from '../../src/member/memory-monitor.js';

const MiB = 1024 ** 2;

function member(hostMiB: number, liveHeapMiB = 30) {
  const hostBytes = hostMiB * MiB;
  const memory = new ProcessMemory();
  const plan = memory.start({ hostBytes, heapBytes: heapLimitFor(heapPerMember(1, hostBytes)) });
  const use = { usedMiB: 60 as number | undefined, heapGarbageMiB: 0, bufferGarbageMiB: 0 };
  const warn = vi.fn();
  const free = () => Object.assign(use, { heapGarbageMiB: 0, bufferGarbageMiB: 0 });
  let onCollected = () => {};
  const gauges: MemoryGauges = {
    unreclaimableBytes: () => use.usedMiB && use.usedMiB * MiB,
    v8: () => ({ heapBytes: (liveHeapMiB + use.heapGarbageMiB) * MiB, externalBytes: use.bufferGarbageMiB * MiB }),
    collect: free,
    onCollected(listener) {
      onCollected = listener;
    },
  };
  const monitor = new MemoryMonitor(plan, memory, gauges, { ...silentLog, warn });
  let now = 0;
  const after = (ms: number, change: Partial<typeof use> = {}) => {
    Object.assign(use, change);
    for (const end = now + ms; now < end; now += 50) monitor.tick(now);
    return monitor.report;
  };
  after(50);
  return { memory, plan, use, warn, after, collectedByV8: () => onCollected() };
}

test('a small member collects dead buffers and batches before they use up their budget', () => {
  const { memory, after } = member(256);
  expect(after(50, { bufferGarbageMiB: 15 }).collections).toBe(0);
  memory.untrackedBytes += 15 * MiB;
  expect(after(50).collections).toBe(1);
  expect(after(10_000).collections).toBe(1);
});

test("V8's own collections make a forced one unnecessary", () => {
  const { memory, after, collectedByV8 } = member(256);
  for (let round = 0; round < 5; round++) {
    memory.untrackedBytes += 15 * MiB;
    expect(after(50).collections).toBe(0);
    collectedByV8();
  }
});

test('garbage on the heap is collected only near the limit', () => {
  const { after } = member(256);
  expect(after(10_000, { heapGarbageMiB: 80, usedMiB: 120 }).collections).toBe(0);
  expect(after(500, { usedMiB: 190 }).collections).toBe(1);
});

test('data that dies after a collection is collected too, although nothing is allocated', () => {
  const { after, collectedByV8 } = member(256);
  after(50, { bufferGarbageMiB: 10, usedMiB: 100 });
  collectedByV8();
  expect(after(100, { usedMiB: 180 }).collections).toBe(1);
  expect(after(3_000).collections).toBe(2);
  // One more follows the last measurement near the limit.
  expect(after(60_000, { usedMiB: 100 }).collections).toBe(3);
});

test.each([
  [256, 30, 190, 8],
  [2_048, 640, 1_700, 1],
])('a member of %i MiB that stays near its limit collects rarely', (hostMiB, heapMiB, usedMiB, perMinute) => {
  const { after } = member(hostMiB, heapMiB);
  const { collections } = after(120_000, { usedMiB });
  expect(after(60_000).collections - collections).toBeLessThanOrEqual(perMinute);
});

test('a response may take the free memory, and one of several that do not fit together finishes', () => {
  const { memory, use, after } = member(256);
  after(50, { usedMiB: 100 });
  const [first, second] = [new ResponseClaim(memory), new ResponseClaim(memory)];
  first.add(60 * MiB);
  use.usedMiB = 160;
  second.add(60 * MiB);
  use.usedMiB = 220;
  expect(() => first.add(10 * MiB)).toThrow('too little free memory');
  second.add(MiB);
  const { collections } = after(0);
  expect(after(50)).toMatchObject({ collections: collections + 1, rejections: 1 });
});

test('a member at its limit still builds ordinary responses', () => {
  const { memory, after } = member(256);
  after(50, { usedMiB: 250 });
  const claim = new ResponseClaim(memory);
  claim.add(8 * MiB);
  expect(() => claim.add(MiB)).toThrow('too little free memory');
});

test('a large member is paused for a collection only when it is short of memory', () => {
  const { memory, after } = member(2_048, 400);
  memory.untrackedBytes += 300 * MiB;
  expect(after(2_000, { heapGarbageMiB: 700, usedMiB: 1_500 }).collections).toBe(0);
  expect(after(50, { usedMiB: 1_700 }).collections).toBe(1);
});

test('a shortage shrinks the budgets for requests, warns once a minute, and ends by itself', () => {
  const { memory, plan, warn, after } = member(2_048);
  after(1_000, { usedMiB: 1_650 });
  expect(memory.budget('pendingBytes')).toBe(16 * MiB);
  expect(2 * memory.budget('responseBufferBytes')).toBeLessThan(plan.normal.responseBufferBytes);
  expect(memory.budget('watchMemoryBytes')).toBe(plan.normal.watchMemoryBytes);
  after(50_000, { usedMiB: 1_600 });
  expect(memory.isShort).toBe(true);
  expect(warn.mock.calls).toEqual([[{}, expect.stringContaining('uses 1650 MiB of its 2048 MiB')]]);
  after(50, { usedMiB: 1_500 });
  expect(memory.budget('pendingBytes')).toBe(64 * MiB);
});

test('work that can be abandoned is stopped just before the limit', () => {
  const { memory, after } = member(256);
  const stop = vi.fn();
  memory.exhaustionListeners.add(stop);
  after(1_000, { usedMiB: 170 });
  expect(stop).not.toHaveBeenCalled();
  after(50, { usedMiB: 180 });
  expect(stop).toHaveBeenCalled();
});

test("without a figure from the kernel, V8's sizes stand in, and none is reported", () => {
  const { memory, after } = member(256, 210);
  expect(after(50, { usedMiB: undefined }).usedBytes).toBeUndefined();
  expect(memory.isShort).toBe(true);
});

test('rejections count as recent for a minute', () => {
  const { memory, after } = member(256);
  memory.onRejected('pendingBytes');
  expect(after(55_000)).toMatchObject({ rejections: 1, recentRejections: 1 });
  expect(after(10_000)).toMatchObject({ rejections: 1, recentRejections: 0 });
});

test("the parts of a small member's large response keep their text", () => {
  const claim = new ResponseClaim(member(256).memory);
  const texts = Array.from({ length: 13 }, (_, i) => `${i}é${'x'.repeat(3 * MiB)}`);
  const parts = texts.map((text) => claim.encode(text));
  expect(parts.every((part, i) => part.toString() === texts[i])).toBe(true);
});
