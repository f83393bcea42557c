/** A setup file, which appends each test file's CPU time to the file that QUORATE_CPU_FILE names. */
import { appendFileSync } from 'node:fs';
import path from 'node:path';
import { afterAll, expect } from 'vitest';
import { treeCpuSeconds } from './cpu-time.js';

/** Vitest runs this module again for each file of a worker. The first file pays for the worker's start. */
const worker = globalThis as { recordedCpuSeconds?: number };
const report = process.env.QUORATE_CPU_FILE ?? '';
const file = path.relative('.', expect.getState().testPath ?? '');

// Hooks run in reverse order, so this one follows those that stop the file's clusters.
afterAll(() => {
  const total = treeCpuSeconds();
  appendFileSync(report, `${JSON.stringify({ file, seconds: total - (worker.recordedCpuSeconds ?? 0) })}\n`);
  worker.recordedCpuSeconds = total;
});
