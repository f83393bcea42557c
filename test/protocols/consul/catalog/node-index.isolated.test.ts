import { expect, it, onTestFinished, vi } from 'vitest';
import { NodeIndex, nodeIndexIdleMs } from '../../../../src/protocols/consul/catalog/node-index.js';

it('stops following the registry when it is idle, and starts again on the next use', () => {
  vi.useFakeTimers();
  onTestFinished(() => void vi.useRealTimers());
  const stop = vi.fn();
  const feed = vi.fn(() => ({
    start() {},
    stop,
    read() {},
    isCurrent: () => true,
    revision: () => 0,
    hasReached: () => true,
  }));
  const index = new NodeIndex({ feed });
  for (let use = 0; use < 2; use++) {
    index.instancesOn('default', 'a', 1);
    vi.advanceTimersByTime(nodeIndexIdleMs - 1);
  }
  expect(stop).not.toHaveBeenCalled();
  vi.advanceTimersByTime(1);
  expect(stop).toHaveBeenCalledOnce();
  index.instancesOn('default', 'a', 1);
  expect(feed).toHaveBeenCalledTimes(2);
});
