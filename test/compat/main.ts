/**
 * Checks that the last release's programs work with this checkout, and that every release's data opens (see README.md in
 * this directory). Exits with 1 if a check fails.
 *
 *   npm run verify -- compat [programs|data|GROUP…] [--release VERSION] [--short] [--tls] [--verbose] [--keep] [--report FILE]
 */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { parseArgs } from 'node:util';
import { concurrently, memoized } from '../../src/base/async/concurrently.js';
import { releasedDefinitions, releasedModules } from './built-release.js';
import { Checks, type Count } from './checks.js';
import { jobs, needsBuild, plan, type Task } from './plan.js';
import { takeRecordedPorts } from './ports.js';
import { killAll } from './processes.js';
import { lastRelease, type Release, releaseOf } from './releases.js';
import { installCheckout, installRelease } from './versions.js';

/** The number of concurrent groups, which equals the number of CPUs in CI. */
const atOnce = 2;

const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: {
    short: { type: 'boolean', default: false },
    tls: { type: 'boolean', default: false },
    verbose: { type: 'boolean', default: false },
    keep: { type: 'boolean', default: false },
    release: { type: 'string' },
    report: { type: 'string' },
  },
});

const known = Object.entries(jobs).flatMap(([job, groups]) => [job, ...Object.keys(groups)]);
const unknown = positionals.filter((name) => !known.includes(name));
if (unknown.length > 0) {
  console.error(`unknown job or group: ${unknown.join(', ')}; use ${known.join(', ')}`);
  process.exit(2);
}

const chosen = values.release === undefined ? undefined : releaseOf(values.release);
const tasks = plan(positionals, values.short).filter(({ release }) => chosen === undefined || release === chosen);
const count: Count = { passed: 0, failed: 0 };
const work = mkdtempSync(path.join(tmpdir(), 'quorate-compat-'));
for (const signal of ['SIGINT', 'SIGTERM'] as const)
  process.once(signal, () => void end().then(() => process.exit(130)));
for (const name of ['QUORATE_ENDPOINTS', 'QUORATE_NAMESPACE', 'QUORATE_CONTEXT', 'QUORATE_CONTEXTS_FILE'])
  delete process.env[name];
process.env.NO_COLOR = '1';

const ports = tasks.some(({ name }) => name === 'recorded') ? await takeRecordedPorts() : undefined;
try {
  await play();
} finally {
  await end();
  ports?.close();
}
if (count.failed > 0) console.log('see test/compat/README.md for the compatibility policy');
console.log(`compat: ${count.passed} passed, ${count.failed} failed`);
if (values.report !== undefined) writeFileSync(values.report, JSON.stringify(count));
process.exit(count.failed > 0 || count.passed === 0 ? 1 : 0);

async function play(): Promise<void> {
  const checkout = await checksOf('setup').check('this checkout is installed', () => installCheckout(work));
  if (!checkout) return;
  const install = memoized((release: Release) => {
    const isRun = release === lastRelease || needsBuild(release, tasks);
    return installRelease(work, release, checkout, isRun ? releasedModules : releasedDefinitions);
  });
  const { short, tls, keep } = values;
  const runTask = async ({ name, entry, release }: Task) => {
    const checks = checksOf(`${release.version} ${name}`);
    const begin = performance.now();
    try {
      await entry.play({
        versions: await install(release),
        last: () => install(lastRelease),
        checks,
        short,
        tls,
        keep,
      });
    } catch (error) {
      checks.fail('the rest of the group was skipped', error);
    }
    checks.note(`took ${((performance.now() - begin) / 1_000).toFixed(0)} s`);
  };
  const runInTurn = async (turn: readonly Task[]) => {
    for (const task of turn) await runTask(task);
  };
  // One worker takes all tasks of an earlier release, so that the other does not wait for the same build.
  const turns = new Map<Task | Release, Task[]>();
  for (const task of tasks.filter(({ entry }) => !entry.runsAlone)) {
    const key = task.release === lastRelease ? task : task.release;
    turns.set(key, [...(turns.get(key) ?? []), task]);
  }
  await concurrently(turns.values(), runInTurn, atOnce);
  await runInTurn(tasks.filter(({ entry }) => entry.runsAlone));
}

function checksOf(group: string): Checks {
  return new Checks(group, count, values.verbose);
}

async function end(): Promise<void> {
  await killAll();
  if (values.keep) console.log(`kept: ${work}`);
  else rmSync(work, { recursive: true, force: true });
}
