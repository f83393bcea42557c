import { expect, test } from 'vitest';
import { planMemory } from '../../../src/base/memory/budgets.js';
import type { ConfiguredLimits } from '../../../src/base/quotas/caller-limits.js';
import { heapLimitFor } from '../../../src/base/system/memory.js';
import { holdingOf, overcommitmentOf } from '../../../src/member/settings/memory-budget.js';

const MiB = 1024 ** 2;

test('the quota comes from the settings, or else from the heap size', () => {
  const { quotaBytes, maxBytes } = holdingOf(undefined, 1_000 * MiB);
  expect(quotaBytes).toBeLessThan(maxBytes / 2);
  expect(holdingOf(5 * MiB, 1_000 * MiB)).toEqual({ quotaBytes: 5 * MiB, maxBytes: maxBytes });
  expect(holdingOf(600 * MiB, 1_000 * MiB)).toEqual({ quotaBytes: 600 * MiB, maxBytes: maxBytes });
});

test('rejects a quota too large for the heap, and suggests a heap size', () => {
  expect(() => holdingOf(2_000 * MiB, 1_000 * MiB)).toThrow(
    /^the quota is 2000 MiB, but the V8 heap of 1000 MiB can hold only [\d.]+ MiB of data: lower the quota, or give the member enough memory and start it with NODE_OPTIONS=--max-old-space-size=\d+$/,
  );
});

function warningOf(hostMiB: number, heapMiB: number, quotaBytes?: number, limits: ConfiguredLimits = {}) {
  const heapBytes = heapLimitFor(heapMiB * MiB);
  const plan = planMemory({ hostBytes: hostMiB * MiB, heapBytes, configured: { ...limits, quotaBytes } });
  return overcommitmentOf(plan, { quotaBytes, limits }, heapBytes);
}

test.each([256, 512, 1_024, 2_048, 65_536])("the chart's settings fit %i MiB", (hostMiB) => {
  expect(warningOf(hostMiB, Math.floor(0.6 * hostMiB))).toBeUndefined();
});

test('a warning names the settings that do not fit', () => {
  expect(warningOf(128, 128)).toMatch(/^this member has 128 MiB of memory.*: give it at least 256 MiB$/);
  expect(warningOf(512, 4_096)).toMatch(/use 4096 MiB.*, or start it with NODE_OPTIONS=--max-old-space-size=307$/);
  expect(warningOf(512, 307, 200 * MiB)).toMatch(/: give it more memory, or lower "quota"$/);
  expect(warningOf(512, 307, undefined, { watchMemoryBytes: 512 * MiB })).toMatch(/or lower "limits.watchMemory"$/);
});
