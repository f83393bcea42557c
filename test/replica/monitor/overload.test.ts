import { expect, test } from 'vitest';
import type { MemberId } from '../../../src/base/ids.js';
import { silentLog } from '../../../src/base/log.js';
import { Alarms } from '../../../src/replica/monitor/alarms.js';
import { Overload } from '../../../src/replica/monitor/overload.js';

const [self, other, stranger] = [1, 2, 3] as [MemberId, MemberId, MemberId];

function setUp() {
  let now = 0;
  const sent: MemberId[] = [];
  const alarms = new Alarms(silentLog, String);
  const options = {
    transport: { send: ({ to }: { to: MemberId }) => void sent.push(to) },
    scheduler: { now: () => now, wall: () => 0 },
  };
  const list = [self, other].map((id) => ({ id, name: `n${id}` }));
  const overload = new Overload(self, options, { list }, alarms);
  const run = (ms: number, step = () => {}) => {
    for (const end = now + ms; now < end; overload.tick(now)) {
      step();
      now += 50;
    }
  };
  return { overload, alarms, sent, run, calmMs: () => overload.calmMs(now) };
}

test.each([
  { lastsMs: 100, lingersMs: 2_000 },
  { lastsMs: 10_000, lingersMs: 10_000 },
  { lastsMs: 100_000, lingersMs: 30_000 },
])('keeps the alarm for $lingersMs ms after an overload of $lastsMs ms', ({ lastsMs, lingersMs }) => {
  const { overload, alarms, run, calmMs } = setUp();
  run(lastsMs, () => overload.onReport(other));
  run(lingersMs - 200);
  expect([calmMs(), alarms.list]).toMatchObject([0, [{ kind: 'overload', member: other }]]);
  run(200);
  expect(alarms.list).toEqual([]);
  expect(calmMs()).toBeGreaterThan(0);
});

test('reports its own overload to the others four times a second', () => {
  const { overload, sent, run, calmMs } = setUp();
  run(1_000, () => overload.report());
  expect(sent).toEqual([other, other, other, other]);
  expect(calmMs()).toBe(0);
});

test('ignores a report from a former member', () => {
  const { overload, calmMs } = setUp();
  overload.onReport(stranger);
  expect(calmMs()).toBe(Number.POSITIVE_INFINITY);
});
