import { beforeEach, expect, test } from 'vitest';
import { present } from '../../../src/base/assert.js';
import { silentLog } from '../../../src/base/log.js';
import { checkCpu } from '../../../src/cli/doctor/findings.js';
import { CpuWait } from '../../../src/replica/monitor/cpu-wait.js';
import { FakeCpu } from './fake-cpu.js';

const tickMs = 25;
let cpu: FakeCpu;
let monitor: CpuWait;
let warnings: string[];
let now: number;

beforeEach(() => {
  [cpu, warnings, now] = [new FakeCpu(), [], 0];
  monitor = new CpuWait({ cpu, tickMs, log: { ...silentLog, warn: (_, message) => void warnings.push(message) } });
});

/** Ticks every `gapMs`, of which the process waits for a CPU and computes as given. */
function run(seconds: number, { gapMs = tickMs, waitMs = 0, usedMs = 0 } = {}): void {
  for (const end = now + 1_000 * seconds; now < end; ) {
    now += gapMs;
    cpu.wait(waitMs);
    cpu.used += usedMs;
    if (cpu.limit) {
      const { cores, periods, throttledPeriods } = cpu.limit;
      cpu.limit = { cores, periods: periods + 1, throttledPeriods: throttledPeriods + Number(waitMs > 0) };
    }
    monitor.tick(now);
  }
}
const starved = { gapMs: 100, waitMs: 90, usedMs: 10 };
const quota = { cores: 0.1, periods: 5_000, throttledPeriods: 0 };
const verdict = () => checkCpu('n1', present(monitor.report, 'it has measured'));

test('a quota is named within seconds, is logged once a minute, and clears', () => {
  run(600);
  expect(verdict()).toMatchObject({ state: 'ok', found: 'waits for a CPU 0% of the time' });
  cpu.limit = quota;
  run(4, starved);
  expect(verdict()).toMatchObject({ state: 'warning', advice: expect.stringContaining('CPU limit') });
  run(86, starved);
  expect(verdict().found).toBe('waits for a CPU 90% of the time; its quota of 0.1 cores ran out in 100% of periods');
  run(15);
  expect(verdict().state).toBe('warning');
  run(120);
  expect(verdict().state).toBe('ok');
  expect(warnings).toEqual(Array(2).fill(expect.stringMatching(/short of CPU time.*quota of 0.1 cores.*CPU limit/)));
  expect(monitor.waitedMs).toBeCloseTo(0.9 * 90_000, -3);
});

test('a quota that runs out late in every period is named', () => {
  cpu.limit = quota;
  run(30, { gapMs: 100, waitMs: 15 });
  expect(verdict().state).toBe('warning');
});

test('a busy host is named if there is no quota', () => {
  run(10, starved);
  expect(verdict()).toMatchObject({ state: 'warning', advice: expect.stringContaining('other work off its host') });
  expect(warnings).toEqual([expect.not.stringContaining('quota')]);
});

test('a slow start is no shortage', () => {
  run(2, starved);
  expect([verdict().state, warnings]).toEqual(['ok', []]);
});

test("a blocked event loop is no shortage by the kernel's figure", () => {
  run(30, { gapMs: 500 });
  expect(verdict().state).toBe('ok');
});

test.for([
  ['starved', starved, 'warning'],
  ['busy with its own work', { gapMs: 100, usedMs: 100 }, 'ok'],
  ['suspended', { gapMs: 30_000 }, 'ok'],
] as const)("without the kernel's figure, a member that is %s", ([, load, state]) => {
  cpu.waited = undefined;
  run(5);
  run(30, load);
  expect(verdict()).toMatchObject({ state, found: expect.stringContaining('estimated') });
});
