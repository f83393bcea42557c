/** The exact rule of self-preservation for a large service, in cluster time. */
import { expect, test } from 'vitest';
import { limits } from '../../../../src/base/limits.js';
import { put, putService, register } from '../builders.js';
import { Driver } from '../driver.js';

const size = 5_000;
const ttlMs = 200_000;
const windowMs = 30_000;
const holdMs = 8_000;

// `triggerAt` is the number of the expiry that makes more than half of the service expire within the window. At a gap of
// 21 ms, the window holds 1,429 expiries, which outnumber the live instances once 1,428 are left.
test.each([
  { expiring: 5_000, gapMs: 0, triggerAt: 2_501, peak: 5_000 },
  { expiring: 5_000, gapMs: 1, triggerAt: 2_501, peak: 5_000 },
  // The first holds end before the last begin.
  { expiring: 5_000, gapMs: 7, triggerAt: 2_501, peak: 3_643 },
  // The first expiries leave the window before self-preservation starts.
  { expiring: 5_000, gapMs: 21, triggerAt: 3_572, peak: 1_809 },
  { expiring: 2_501, gapMs: 1, triggerAt: 2_501, peak: 2_501 },
  { expiring: 2_500, gapMs: 1, triggerAt: Number.POSITIVE_INFINITY, peak: 0 },
])(
  'if $expiring of 5,000 leases expire $gapMs ms apart, up to $peak instances are held, each for the hold time',
  ({ expiring, gapMs, triggerAt, peak }) => {
    const driver = new Driver();
    driver.run(putService({ guard: { holdMs: String(holdMs) } }));
    const expiries = Array.from({ length: expiring }, (_, i) => ttlMs + i * gapMs);
    driver.requests(
      Array.from({ length: size }, (_, i) => ({
        command: register(`i${i}`, {}, '', expiries[i] ?? 10 * ttlMs),
        requestId: '',
      })),
    );
    const triggerMs = expiries[triggerAt - 1] ?? Number.POSITIVE_INFINITY;
    const holds = expiries
      .filter((expiry) => expiry > triggerMs - windowMs)
      .map((expiry) => Math.max(expiry, triggerMs));
    const ends = holds.map((start) => start + holdMs);
    // Check each moment at which something must change, and the millisecond before.
    const moments = [...new Set([...expiries, ...ends].flatMap((at) => [at - 1, at]))].sort((a, b) => a - b);
    const [expired, held, released] = [counter(expiries), counter(holds), counter(ends)];
    const seen = { peak: 0, revisionsPerEntry: 0 };
    for (const at of moments) {
      // An entry does a bounded amount of work, and the next continues it.
      for (let revisions = 1; revisions > 0; ) {
        revisions = driver.advance(at).changes.length;
        seen.revisionsPerEntry = Math.max(seen.revisionsPerEntry, revisions);
      }
      const { listed = 0, suspects = 0 } = driver.machine.service('prod', 'web') ?? {};
      const expected = held(at) - released(at);
      if (suspects !== expected || listed !== size - expired(at) + expected)
        expect({ at, suspects, listed }).toEqual({ at, suspects: expected, listed: size - expired(at) + expected });
      seen.peak = Math.max(seen.peak, suspects);
    }
    expect(seen.peak).toBe(peak);
    expect(seen.revisionsPerEntry).toBeLessThanOrEqual(limits.expiriesPerEntry);
  },
);

test('a write is applied while thousands of overdue leases still wait for their expiry', () => {
  const driver = new Driver();
  driver.run(putService({ guard: { off: true } }));
  driver.requests(
    Array.from({ length: size }, (_, i) => ({ command: register(`i${i}`, {}, '', ttlMs), requestId: '' })),
  );
  driver.clock = ttlMs;
  driver.ok(put('during', 'x'), 'put');
  expect(driver.machine.service('prod', 'web')?.listed).toBe(size - limits.expiriesPerEntry);
});

/** Returns a function that counts the sorted times up to a moment. Call it with increasing moments. */
function counter(times: readonly number[]): (at: number) => number {
  let count = 0;
  return (at) => {
    while ((times[count] ?? Number.POSITIVE_INFINITY) <= at) count++;
    return count;
  };
}
