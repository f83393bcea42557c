/**
 * Compares the CPU time of CLI commands with that of `node -e 0`. Runs are interleaved, so that host noise affects all
 * alike.
 */

import { execFileSync } from 'node:child_process';
import { rmSync } from 'node:fs';
import { parseArgs } from 'node:util';
import { packageFile } from '../src/base/package.js';
import { table } from '../src/terminal/output/table.js';
import { TestCluster } from '../test/support/cluster.js';
import { median } from '../test/support/median.js';

const { values } = parseArgs({ options: { runs: { type: 'string', default: '41' } } });
const maxRatio = 2.5;

/**
 * Returns the user and system time of all threads, as reported by the shell. Clears the environment, because
 * NODE_EXTRA_CA_CERTS alone would inflate the baseline.
 */
function cpuMs(line: readonly string[], cwd: string): number {
  const script = 'TIMEFORMAT=" %3U %3S"; { time "$@" 2>&4; } 4>&2 2>&1';
  const printed = execFileSync('bash', ['--norc', '-c', script, 'bash', process.execPath, ...line], {
    cwd,
    env: { PATH: process.env.PATH },
    encoding: 'utf8',
  });
  const [user = Number.NaN, system = Number.NaN] = printed.trim().split(/\s/).slice(-2).map(Number);
  return 1_000 * (user + system);
}

const cluster = await TestCluster.start({ timers: 'default' });
try {
  await cluster.client().config.put('prod/db/url', 'postgres://db');
  const quorate = packageFile('dist/bin/quorate.cjs');
  const get = ['config', 'get', 'prod/db/url'];
  const rows = [
    { name: 'node -e 0', line: ['-e', '0'] },
    { name: 'config get, with ./cluster.yml', line: [quorate, ...get], isBound: true },
    {
      name: 'config get, with --endpoints',
      line: [quorate, ...get, '--endpoints', cluster.endpoints.join()],
      isBound: true,
    },
    { name: 'config get, through dist/cli/main.js', line: [packageFile('dist/cli/main.js'), ...get] },
    { name: 'config put', line: [quorate, 'config', 'put', 'prod/other', 'x'] },
    { name: 'status', line: [quorate, 'status'] },
  ].map((row) => ({ ...row, taken: [] as number[] }));
  rmSync(packageFile('dist/.cache'), { recursive: true, force: true });
  const first = { name: 'config get, with a cold cache', taken: [cpuMs([quorate, ...get], cluster.directory)] };
  for (let run = 0; run < Number(values.runs); run++)
    for (const { line, taken } of rows) taken.push(cpuMs(line, cluster.directory));
  const times = (taken: readonly number[]) => median(taken) / median(rows[0]?.taken ?? []);
  console.log(
    table(
      ['COMMAND', 'MEDIAN MS', 'TIMES'],
      [...rows, first].map(({ name, taken }) => [name, Math.round(median(taken)), times(taken).toFixed(2)]),
    ),
  );
  const isMet = rows.every(({ isBound, taken }) => !isBound || times(taken) <= maxRatio);
  console.log(
    `quorate config get takes ${isMet ? 'at most' : 'MORE than'} ${maxRatio} times the CPU time of node -e 0`,
  );
  process.exitCode = isMet ? 0 : 1;
} finally {
  await cluster.stop();
}
