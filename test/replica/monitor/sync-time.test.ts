import { beforeEach, expect, test } from 'vitest';
import { SyncTime } from '../../../src/replica/monitor/sync-time.js';
import { FakeCpu } from './fake-cpu.js';

let cpu: FakeCpu;
let syncTime: SyncTime;
let now: number;
let timer: { readonly at: number; readonly callback: () => void } | undefined;
let timers: number;

beforeEach(() => {
  [cpu, now, timer, timers] = [new FakeCpu(), 0, undefined, 0];
  const after = (ms: number, callback: () => void) => {
    timers++;
    timer = { at: now + ms, callback };
    return () => {
      timer = undefined;
    };
  };
  syncTime = new SyncTime({ cpu, scheduler: { now: () => now, after } });
});

/** What the process does during a write. The event loop is free while it is idle, and while another thread computes. */
type Phase = readonly ['idle' | 'computing' | 'busy' | 'starved', number];

function sync(phases: readonly Phase[], bytes = 100): void {
  syncTime.onSyncing([{ data: new Uint8Array(bytes) }], now);
  for (const [kind, ms] of phases)
    for (let left = ms; left > 0; left--) {
      now++;
      if (kind === 'computing' || kind === 'busy') cpu.used++;
      const isFree = kind === 'idle' || kind === 'computing' || left === 1;
      if (isFree && timer && now >= timer.at) timer.callback();
    }
  syncTime.onWritten();
}

function syncs(count: number, phases: readonly Phase[], bytes?: number, everyMs = 250): void {
  for (let i = 0; i < count; i++) {
    now += everyMs;
    sync(phases, bytes);
  }
}

const repeated = (times: number, ...phases: Phase[]): Phase[] => Array.from({ length: times }, () => phases).flat();
const large = 4 * 2 ** 20;

test.for<[string, Phase[], number, number, number]>([
  ['a slow disk', [['idle', 400]], 100, 400, 400],
  ['a slow disk under large writes', repeated(1, ['computing', 20], ['idle', 400]), large, 400, 400],
  ['a slow disk of a saturated member', repeated(20, ['busy', 20]), 100, 340, 400],
  ['a slow disk of a starved member', repeated(5, ['busy', 10], ['starved', 90]), 100, 300, 400],
  ['a fast disk of a starved member', repeated(1, ['idle', 1], ['starved', 90]), 100, 0, 1],
  ['a fast disk whose callback waits for other work', repeated(1, ['idle', 1], ['busy', 300]), 100, 0, 1],
  ['large writes that wait for CPU time', repeated(10, ['computing', 25], ['starved', 75]), large, 0, 1],
])('%s', ([, phases, bytes, min, max]) => {
  syncs(20, phases, bytes);
  expect(syncTime.recentMs).toBeGreaterThan(0);
  expect(syncTime.recentMs).toBeGreaterThanOrEqual(min);
  expect(syncTime.recentMs).toBeLessThanOrEqual(max);
  expect(timer).toBeUndefined();
});

test.for([
  ['a busy member', 250, 16],
  ['an idle member', 5_000, 7],
] as const)('follows a disk that slows down and recovers, on %s', ([, everyMs, count]) => {
  expect(syncTime.recentMs).toBeUndefined();
  syncs(1_000, [['idle', 1]], 100, everyMs);
  syncs(1, [['idle', 400]], 100, everyMs);
  expect(syncTime.recentMs, 'one hiccup').toBe(1);
  syncs(2, [['idle', 400]], 100, everyMs);
  expect(syncTime.recentMs).toBeGreaterThan(10);
  syncs(count, [['idle', 400]], 100, everyMs);
  expect(syncTime.recentMs).toBe(400);
  syncs(count, [['idle', 1]], 100, everyMs);
  expect(syncTime.recentMs).toBe(1);
});

test('watches four syncs per second, however many there are', () => {
  syncs(10_000, [['idle', 1]], 100, 0);
  expect(timers).toBe(40);
});
