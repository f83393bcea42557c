/**
 * Runs the steps of a pipeline, and then prints its report: `node .ci/pipeline.mjs short`, or `full` with the other versions
 * of Node.js as MAJOR=DIRECTORY. The steps' times are in docs/internals/testing.md.
 */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { closeSync, mkdtempSync, openSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { setAsideExtraCertificates } from '../tools/extra-certificates.mjs';
import { runInForeground } from '../tools/foreground.mjs';
import { takeLock } from '../tools/lock.mjs';
import { root } from '../tools/project.mjs';

const ts = (file, options) => ['node', '--import', 'tsx', file, ...options.split(' ')];
const withPriority = (nice, command) => ['nice', '-n', String(nice), ...command];
const projects = (...names) => ['npx', 'vitest', 'run', ...names.flatMap((name) => ['--project', name])];
const check = ['npm', 'run', 'check'];
const quickTests = ['npm', 'test', '--'];
/** Partitions the leader and kills a member. */
const chaos = ts('test/chaos/main.ts', '--minutes 0.25 --seed 50');

const pipelines = {
  /** Needs only Node.js and a full clone. */
  async short() {
    await Promise.all([tests('quick', quickTests, { isLive: true }), step('check', withPriority(19, check))]);
    const core = ['core/', 'replica/', 'storage/', 'fuzz/'];
    const clusters = ['restart', 'snapshot', 'watch', 'secure-cluster', 'cross-protocol'].map((name) => `e2e/${name}.`);
    const files = [...core, ...clusters].map((name) => `test/${name}`);
    await tests('long', [...projects('long*'), ...files], { isLive: true });
    await Promise.all([compat('rolling state --short'), step('chaos', chaos), simulate(2, 50)]);
    return [];
  },

  /** The CPU is the limit, so the steps that only compute run at a low priority beside those that mostly wait. */
  async full() {
    const background = step('check', withPriority(19, check)).then(() => simulate(8, 200));
    await tests('quick', quickTests, { isLive: true });
    // On a slow host, four files at once starve members until requests miss their default timeout.
    const fewerWorkers = { VITEST_MAX_WORKERS: '3' };
    await tests('long', projects('long', 'long-isolated', 'long-mocked'), { isLive: true, env: fewerWorkers });
    // The lowest priority could starve a test until it times out.
    const models = tests('models', withPriority(10, projects('long-models')));
    await tests('drills', projects('long-drills'), { isLive: true });
    const faults = async () => {
      await Promise.all([
        step('chaos', chaos),
        step('damage', ts('test/chaos/main.ts', '--damage --rounds 4 --seed 10')),
      ]);
      // The fuzzer is CPU-bound and has deadlines.
      await step('fuzz', ts('test/fuzz/main.ts', '--seed 3 --rounds 1'));
    };
    await Promise.all([compat('--short'), faults(), models, background]);
    // These run last, because the build depends on the Node.js version and so rewrites dist. LevelDB's binding uses
    // Node-API, so node_modules works with every version.
    for (const [major, directory] of otherNodes.map((each) => each.split(/=(.*)/))) {
      const env = { PATH: `${directory}${path.delimiter}${process.env.PATH}` };
      await tests(`node-${major}`, quickTests, { isLive: true, env });
    }
    return ['--every-file'];
  },
};

/** The steps that must leave a report with their counts. */
const counted = [];
const times = [];

/** @param isLive prints the output as it comes. Otherwise it waits for the end, so that concurrent steps do not mix. */
async function step(name, [program, ...args], { isLive = false, env = {} } = {}) {
  const started = performance.now();
  const log = isLive ? 'inherit' : openSync(fileOf(name, 'log'), 'w');
  const child = spawn(program, args, { stdio: ['ignore', log, log], env: { ...process.env, ...env } });
  const [code] = await once(child, 'exit').catch((error) => [console.error(`${name}: ${error.message}`)]);
  if (code !== 0) writeFileSync(fileOf(name, 'failed'), '');
  times.push(`${name} ${Math.round((performance.now() - started) / 1000)} s`);
  if (isLive) return;
  closeSync(log);
  console.log(`\n== ${name}\n${readFileSync(fileOf(name, 'log'), 'utf8')}`);
}

function tests(name, command, options) {
  counted.push(name);
  const reporters = ['--reporter=default', '--reporter=json', `--outputFile.json=${fileOf(name, 'json')}`];
  return step(name, [...command, ...reporters], options);
}

/** Fixed seeds make the result depend only on the change under test. */
async function simulate(clusters, fleets) {
  await Promise.all([
    step('sim', withPriority(19, ts('test/sim/main.ts', `--from 1 --seeds ${clusters}`))),
    step('fleet', withPriority(19, ts('test/sim/main.ts', `--fleet --from 1 --seeds ${fleets}`))),
  ]);
}

function compat(options) {
  counted.push('compat');
  return step('compat', [...ts('test/compat/main.ts', options), '--report', fileOf('compat', 'json')]);
}

const [name, ...otherNodes] = process.argv.slice(2);
if (!Object.hasOwn(pipelines, name)) {
  console.error('usage: node .ci/pipeline.mjs short | full [MAJOR=DIRECTORY...]');
  process.exit(2);
}
process.chdir(root);
await takeLock(`the ${name} pipeline`);
const reports = mkdtempSync(path.join(tmpdir(), 'quorate-reports-'));
const fileOf = (step, extension) => path.join(reports, `${step}.${extension}`);
process.on('exit', () => rmSync(reports, { recursive: true, force: true }));
// The terminal interrupts the steps too.
process.on('SIGINT', () => process.exit(130));
setAsideExtraCertificates();
process.env.QUORATE_REPEATS_FILE = fileOf('repeats', 'jsonl');

// Every step then finds the build complete, and none changes files that another is reading.
await step('build', ['node', 'tools/build.mjs'], { isLive: true });
const options = await pipelines[name]();
console.log(`times, ${Math.round(process.uptime())} s in all: ${times.join(', ')}`);
process.exitCode = await runInForeground(['node', '.ci/report.mjs', ...options, reports, ...counted]);
