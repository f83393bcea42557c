/** A bulk writer's timeout is for callbacks that hang, not for many slow ones. */
import { expect, onTestFinished, test, vi } from 'vitest';
import { until } from '../support/until.js';
import { freezeTime } from '../support/virtual-time.js';
import { FakeCluster } from './fake-server.js';

const timeoutMs = 60_000;

test.each([
  { last: 'settles', outcome: { refused: 3 } },
  { last: 'hangs', outcome: { reason: 'DEADLINE_EXCEEDED' } },
])('the timeout restarts with each callback that settles, and the last one $last', async ({ last, outcome }) => {
  const cluster = await FakeCluster.start(1);
  onTestFinished(() => cluster.stop());
  const refusals = [1, 2, 3].map((number) => ({ number, reason: 'NO_SPACE' }));
  cluster.member(0).onBulk((_, stream) => stream.respond({ upTo: refusals.length, refusals }));
  const running: (() => void)[] = [];
  const onRefused = () => new Promise<void>((resolve) => running.push(resolve));
  const bulk = cluster.client().bulk({ timeoutMs, onRefused });
  await Promise.all(refusals.map(({ number }) => bulk.put(`k${number}`, 'v')));
  await until('all callbacks are running', () => running.length === refusals.length);

  freezeTime();
  const onEnd = vi.fn();
  bulk.flush().then(onEnd, onEnd);
  for (const finish of running.slice(0, -1)) {
    await vi.advanceTimersByTimeAsync(timeoutMs - 1);
    finish();
  }
  await vi.advanceTimersByTimeAsync(timeoutMs - 1);
  expect(onEnd).not.toHaveBeenCalled();
  if (last === 'settles') running.at(-1)?.();
  await vi.advanceTimersByTimeAsync(1);
  expect(onEnd).toHaveBeenCalledWith(expect.objectContaining(outcome));
});
