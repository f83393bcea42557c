import { setImmediate as nextTurn } from 'node:timers/promises';
import { expect, it } from 'vitest';
import { startInOrder, stopInReverse } from '../../src/base/components.js';

it('starts each component after the previous one has started, and stops them in reverse', async () => {
  const events: string[] = [];
  const slow = {
    start: () => nextTurn().then(() => void events.push('start slow')),
    stop: () => nextTurn().then(() => void events.push('stop slow')),
  };
  const quick = (name: string) => ({
    start: () => void events.push(`start ${name}`),
    stop: (graceMs: number) => void events.push(`stop ${name} within ${graceMs}`),
  });
  const components = [quick('a'), slow, {}, quick('b')];
  await startInOrder(components);
  await stopInReverse(components, 7);
  expect(events).toEqual(['start a', 'start slow', 'start b', 'stop b within 7', 'stop slow', 'stop a within 7']);
});
