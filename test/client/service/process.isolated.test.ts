import { afterEach, expect, it, vi } from 'vitest';
import { exitOnSignal } from '../../../src/client/service/process.js';

afterEach(() => {
  vi.useRealTimers();
  vi.unstubAllEnvs();
  vi.restoreAllMocks();
});

it.each([
  ['at once', 0, undefined, false],
  ['later', 6_000, undefined, true],
  ['later, under PM2', 6_000, '0', false],
])('a second signal that comes %s', (_, afterMs, pm2Id, skipsWaits) => {
  vi.useFakeTimers();
  vi.stubEnv('pm_id', pm2Id);
  const on = vi.spyOn(process, 'on').mockReturnValue(process);
  const stop = vi.fn((_hurry: AbortSignal) => new Promise<void>(() => {}));
  exitOnSignal(stop);
  const onSignal = on.mock.calls[0]?.[1];
  onSignal?.();
  vi.advanceTimersByTime(afterMs);
  onSignal?.();
  expect(stop.mock.calls.map(([hurry]) => hurry.aborted)).toEqual([skipsWaits]);
});
