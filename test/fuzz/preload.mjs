/** Preloaded into a fuzzed member: fences it in, and appends each new longest event loop stall to a file. */
import { appendFileSync } from 'node:fs';
import { isMainThread } from 'node:worker_threads';

const parameters = new URL(import.meta.url).searchParams;
await import(`./fence.mjs?${parameters.get('ports')}`);

const intervalMs = 10;
let longestMs = 0;
let lastAt;

function sample() {
  const now = performance.now();
  const stallMs = Math.round(now - (lastAt ?? now) - intervalMs);
  lastAt = now;
  if (stallMs <= longestMs) return;
  longestMs = stallMs;
  // Written at once, because the fuzzer kills members.
  appendFileSync(parameters.get('stalls'), `${stallMs} ${Date.now()}\n`);
}

if (isMainThread) setInterval(sample, intervalMs).unref();
