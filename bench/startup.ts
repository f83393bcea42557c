/** What a new user waits for: the start, the import and, with --clone, the installation and the first tests. */

import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { rmSync } from 'node:fs';
import path from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import { packageFile } from '../src/base/package.js';
import { table } from '../src/terminal/output/table.js';
import { removeDirectory, temporaryDirectory } from '../src/testing/cleanup.js';
import { membersOnFreePorts, settingsFileIn, writeSettingsFile } from '../src/testing/layout.js';
import { median } from '../test/support/median.js';

const { values } = parseArgs({
  options: { against: { type: 'string' }, runs: { type: 'string', default: '9' }, clone: { type: 'boolean' } },
});
const runs = Number(values.runs);
if (!Number.isInteger(runs) || runs < 1) throw new Error('--runs must be a positive integer');

// Extra certificates add up to a quarter of a second to each start of Node.js 20.
const { NODE_EXTRA_CA_CERTS: _, ...env } = process.env;

function elapsedMs(cwd: string, program: string, ...args: string[]): number {
  const startedAt = performance.now();
  execFileSync(program, args, { cwd, env, stdio: ['ignore', 'ignore', 'pipe'], maxBuffer: 2 ** 26 });
  return performance.now() - startedAt;
}

async function acceptsWrite(address: string | undefined, signal: AbortSignal): Promise<boolean> {
  const body = JSON.stringify({ key: btoa('first'), value: btoa('write') });
  const response = await fetch(`http://${address}/v3/kv/put`, { method: 'POST', body, signal }).catch(() => undefined);
  await response?.arrayBuffer();
  return response?.ok ?? false;
}

/** Starts three members on empty data directories. */
async function firstWriteMs(cwd: string, program: string, ...args: string[]): Promise<number> {
  const directory = temporaryDirectory();
  const members = await membersOnFreePorts();
  writeSettingsFile(directory, 'startup', members);
  const signal = AbortSignal.timeout(60_000);
  const startedAt = performance.now();
  const child = spawn(program, [...args, '--settings', settingsFileIn(directory)], { cwd, env, detached: true });
  const closed = once(child, 'close');
  child.stdout.resume();
  const errors = child.stderr.toArray();
  try {
    while (!(await acceptsWrite(members[0]?.client, signal))) {
      if (child.exitCode !== null) throw new Error(`the cluster did not start in ${cwd}: ${(await errors).join('')}`);
      await pause(20, undefined, { signal });
    }
    return performance.now() - startedAt;
  } finally {
    // Signal the process group, because npm's shell would not pass the signal on.
    if (child.pid && child.exitCode === null) process.kill(-child.pid, 'SIGTERM');
    await closed;
    await removeDirectory(directory);
  }
}

function upMs(checkout: string): Promise<number> {
  return firstWriteMs(checkout, process.execPath, 'dist/bin/quorate.cjs', 'up');
}

function importCpuMs(cwd: string): number {
  const program = "import 'quorate'; const { user, system } = process.cpuUsage(); console.log(String(user + system))";
  return Number(execFileSync(process.execPath, ['--input-type=module', '-e', program], { cwd, env })) / 1_000;
}

function cloneOf(checkout: string): string {
  const clone = temporaryDirectory();
  execFileSync('git', ['clone', '--quiet', checkout, clone], { stdio: 'pipe' });
  return clone;
}

const given = [packageFile('.'), ...(values.against ? [path.resolve(values.against)] : [])];
const checkouts = values.clone ? given.map(cloneOf) : given;
const rows: string[][] = [];

/** Alternates between the checkouts, so that noise on the host affects both alike. */
async function measure(name: string, count: number, sample: (checkout: string) => number | Promise<number>) {
  const sides = checkouts.map((checkout) => ({ checkout, samples: [] as number[] }));
  for (let run = 0; run < count; run++)
    for (const { checkout, samples } of run % 2 ? sides.toReversed() : sides) samples.push(await sample(checkout));
  const [own = Number.NaN, other] = sides.map(({ samples }) => median(samples) / 1_000);
  rows.push([name, ...(other ? [own, other, own / other] : [own]).map((figure) => figure.toFixed(2))]);
}

try {
  if (values.clone) {
    await measure('npm ci', 3, (clone) => {
      execFileSync('git', ['clean', '-xdfq'], { cwd: clone });
      return elapsedMs(clone, 'npm', 'ci', '--offline');
    });
    await measure('the first npm test', 1, (clone) => elapsedMs(clone, 'npm', 'test'));
  }
  await measure('quorate up, without a code cache', runs, (checkout) => {
    rmSync(path.join(checkout, 'dist/.cache'), { recursive: true, force: true });
    return upMs(checkout);
  });
  await measure('quorate up', runs, upMs);
  await measure('npm start', runs, (checkout) => firstWriteMs(checkout, 'npm', 'start', '--'));
  await measure("import 'quorate' (CPU time)", 3 * runs, importCpuMs);
} finally {
  console.log(table(['', 'SECONDS', ...(values.against ? ['OTHER', 'RATIO'] : [])], rows));
}
