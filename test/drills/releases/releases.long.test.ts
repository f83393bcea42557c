import { expect, it } from 'vitest';
import { hasPrometheus } from '../../support/prometheus.js';
import { consumers } from './consumers.js';
import { runReleaseDrill } from './run.js';

// Only Linux has more than one loopback address by default.
const canRun = hasPrometheus && process.platform === 'linux';

it.runIf(canRun)(
  'no bad value gets past its canary, and every good one is promoted',
  { timeout: 900_000 },
  async () => {
    const problems = await runReleaseDrill(consumers);
    expect(problems, problems.join('; ')).toEqual([]);
  },
);
