import { setTimeout as delay } from 'node:timers/promises';
import { usage } from './usage.js';

/** Measures the fraction of a core that each process uses at a constant request rate. */
export async function steadyCost(
  pids: readonly number[],
  call: () => Promise<void>,
  perMs: number,
  seconds: number,
  warmUpSeconds = 3,
): Promise<number[]> {
  const measure = () => Promise.all(pids.map(usage));
  await run(call, perMs, warmUpSeconds * 1_000);
  const before = await measure();
  const begun = performance.now();
  await run(call, perMs, seconds * 1_000);
  const ms = performance.now() - begun;
  const after = await measure();
  return after.map(({ cpuSeconds }, i) => ((cpuSeconds - (before[i]?.cpuSeconds ?? 0)) * 1_000) / ms);
}

/** Sends requests at a constant rate, regardless of latency. */
async function run(call: () => Promise<void>, perMs: number, ms: number): Promise<void> {
  const begun = performance.now();
  const open: Promise<void>[] = [];
  for (let made = 0; ; ) {
    const elapsed = performance.now() - begun;
    if (elapsed >= ms) break;
    for (; made < elapsed * perMs; made++) open.push(call());
    await delay(5);
  }
  await Promise.all(open);
}
