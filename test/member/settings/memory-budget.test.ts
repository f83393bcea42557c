import { expect, test } from 'vitest';
import { holdingOf } from '../../../src/member/settings/memory-budget.js';

const MiB = 1024 ** 2;

test('the quota comes from the settings, or else from the heap size', () => {
  const { quotaBytes, maxBytes } = holdingOf(undefined, 1_000 * MiB);
  expect(quotaBytes).toBeLessThan(maxBytes / 2);
  expect(holdingOf(5 * MiB, 1_000 * MiB)).toEqual({ quotaBytes: 5 * MiB, maxBytes: maxBytes });
  expect(holdingOf(600 * MiB, 1_000 * MiB)).toEqual({ quotaBytes: 600 * MiB, maxBytes: maxBytes });
});

test('rejects a quota too large for the heap, and suggests a heap size', () => {
  expect(() => holdingOf(2_000 * MiB, 1_000 * MiB)).toThrow(
    /^the quota is 2000 MiB, but the V8 heap of 1000 MiB can hold only [\d.]+ MiB of data: lower the quota, or start the member with NODE_OPTIONS=--max-old-space-size=\d+$/,
  );
});
