import { setImmediate as nextTurn } from 'node:timers/promises';
import { expect, it } from 'vitest';
import { ComponentRunner, onStop } from '../../src/base/components.js';
import { until } from '../support/until.js';

it('starts each component after the previous one has started, and stops them in reverse', async () => {
  const events: string[] = [];
  const slow = {
    waitsUntilCurrent: false,
    start: () => nextTurn().then(() => void events.push('start slow')),
    stop: () => nextTurn().then(() => void events.push('stop slow')),
  };
  const quick = (name: string) => ({
    waitsUntilCurrent: true,
    start: () => void events.push(`start ${name}`),
    stop: (graceMs: number) => void events.push(`stop ${name} within ${graceMs}`),
  });
  const runner = new ComponentRunner([quick('a'), slow, onStop(() => {}), quick('b')], { isCurrent: false });
  await runner.start();
  await runner.stop(7);
  expect(events).toEqual(['start a', 'start slow', 'start b', 'stop b within 7', 'stop slow', 'stop a within 7']);
});

it('runs the periodic work of a waiting component only while the member is current, and never twice at once', async () => {
  const member = { isCurrent: false };
  const runs = { own: 0, waiting: 0 };
  let finish = (): void => {};
  const slowly = () =>
    new Promise<void>((resolve) => {
      runs.waiting++;
      finish = resolve;
    });
  const runner = new ComponentRunner(
    [
      { waitsUntilCurrent: false, periodic: { everyMs: 1, run: () => runs.own++ } },
      { waitsUntilCurrent: true, periodic: { everyMs: 1, run: slowly } },
    ],
    member,
  );
  const someRounds = (from = runs.own) => until('the other component has run', () => runs.own > from + 3);
  await runner.start();
  try {
    await someRounds();
    expect(runs.waiting).toBe(0);
    member.isCurrent = true;
    await someRounds();
    expect(runs.waiting).toBe(1);
    finish();
    await until('it runs again', () => runs.waiting === 2);
    member.isCurrent = false;
    finish();
    await someRounds();
    expect(runs.waiting).toBe(2);
  } finally {
    await runner.stop(0);
  }
});
