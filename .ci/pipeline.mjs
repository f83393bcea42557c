/**
 * Runs the steps of a pipeline, and then prints its report: `node .ci/pipeline.mjs short`, or `full` with the other versions
 * of Node.js as MAJOR=DIRECTORY. The reports stay in ci-reports/NAME until the next run.
 */
import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { closeSync, mkdirSync, openSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { cpus } from 'node:os';
import path from 'node:path';
import { setAsideDownloadVariables } from '../tools/download-variables.mjs';
import { runInForeground } from '../tools/foreground.mjs';
import { takeLock } from '../tools/lock.mjs';
import { root } from '../tools/project.mjs';

const ts = (file, options) => ['node', '--import', 'tsx', file, ...options.split(' ')];
const withPriority = (nice, command) => ['nice', '-n', String(nice), ...command];
const projects = (...names) => ['npx', 'vitest', 'run', ...names.flatMap((name) => ['--project', name])];
const workers = (count) => ({ VITEST_MAX_WORKERS: String(count) });
const withNodeIn = (directory) => ({ PATH: `${directory}${path.delimiter}${process.env.PATH}` });
const build = ['node', 'tools/build.mjs'];
const check = ['npm', 'run', 'check'];
/** The README's command. */
const quickTests = ['npm', 'test', '--'];
/** As on a corporate laptop, but nothing listens there. The quick tests download nothing. */
const behindProxy = Object.fromEntries(
  ['http_proxy', 'https_proxy', 'HTTP_PROXY', 'HTTPS_PROXY'].map((name) => [name, 'http://127.0.0.1:1']),
);
const mediumTests = ['npm', 'run', 'test:medium', '--'];
const shortTests = ['npm', 'run', 'test:short', '--'];
const runtimeTests = () => execFileSync('node', ['.ci/runtime-tests.mjs'], { encoding: 'utf8' }).trim().split('\n');
/** Partitions the leader and kills a member. */
const chaos = ts('test/chaos/main.ts', '--minutes 0.25 --seed 50');

const pipelines = {
  /** Needs only Node.js and a full clone. */
  async short() {
    await Promise.all([quickThenMedium(), step('check', withPriority(19, check))]);
    const core = ['core/', 'replica/', 'storage/', 'fuzz/'];
    const clusters = ['restart', 'snapshot', 'watch', 'secure-cluster', 'cross-protocol'].map((name) => `e2e/${name}.`);
    const files = [...core, ...clusters].map((name) => `test/${name}`);
    await tests('long', [...projects('long*'), ...files], { isLive: true });
    const clusterChecks = step('chaos', chaos).then(() => compat('rolling state --short'));
    await Promise.all([clusterChecks, simulate('--from 1 --seeds 2', 50)]);
    return [];
  },

  /** The CPU is the limit, so the steps that only compute run at a low priority beside those that mostly wait. */
  async full() {
    const hostNode = withHostNode();
    // test/sim plays the other seeds up to 8.
    const background = step('check', withPriority(19, check)).then(() => simulate('--seed 4', 200));
    await quickThenMedium();
    // On a slow host, four files at once starve members until requests miss their default timeout.
    await tests('long', projects('long'), { isLive: true, env: { ...hostNode, ...workers(3) } });
    await tests('isolated', projects('long-isolated', 'long-mocked'), { isLive: true, env: workers(3) });
    // The lowest priority could starve a model until it times out.
    const models = tests('models', withPriority(10, projects('long-models*')), { env: workers(2) });
    // Its validators take a cluster without a fault for healthy, and other clusters beside it can starve it of its quorum.
    await step('chaos', chaos, { env: hostNode });
    const faults = async () => {
      await step('damage', ts('test/chaos/main.ts', '--damage --rounds 4 --seed 10'), { env: hostNode });
      // The fuzzer is CPU-bound and has deadlines.
      await step('fuzz', ts('test/fuzz/main.ts', '--seed 3 --rounds 1'));
    };
    await Promise.all([compat('--short', { env: hostNode }), faults(), models, background]);
    // A drill's programs lose their leases if they are starved, so every earlier step must have ended.
    await tests('drills', projects('long-drills'), { isLive: true, env: hostNode });
    // These run last, because they rewrite dist. LevelDB's binding uses Node-API, so node_modules works with every version.
    for (const [major, directory] of otherNodes.map((each) => each.split(/=(.*)/))) {
      const env = withNodeIn(directory);
      await step(`build-${major}`, [...build, '--force'], { isLive: true, env });
      await tests(`node-${major}`, [...shortTests, ...runtimeTests()], { isLive: true, env });
    }
    return ['--every-file'];
  },
};

/** The steps that must leave a report with their counts. */
const counted = [];
/** The wall time of each step, in seconds. */
const durations = {};

/** @param isLive prints the output as it comes. Otherwise it waits for the end, so that concurrent steps do not mix. */
async function step(name, command, { isLive = false, env = {} } = {}) {
  const started = performance.now();
  const log = isLive ? 'inherit' : openSync(fileOf(name, 'log'), 'w');
  const options = { stdio: ['ignore', log, log], env: { ...process.env, ...env } };
  const child = spawn('.ci/timed', [fileOf(name, 'times'), ...command], options);
  const [code] = await once(child, 'exit').catch((error) => [console.error(`${name}: ${error.message}`)]);
  if (code !== 0) writeFileSync(fileOf(name, 'failed'), '');
  durations[name] = (performance.now() - started) / 1000;
  if (isLive) return;
  closeSync(log);
  console.log(`\n== ${name}\n${readFileSync(fileOf(name, 'log'), 'utf8')}`);
}

function tests(name, command, { env, ...options } = {}) {
  counted.push(name);
  const reporters = ['--reporter=default', '--reporter=json', `--outputFile.json=${fileOf(name, 'json')}`];
  return step(name, [...command, ...reporters], { ...options, env: { ...env, QUORATE_CPU_FILE: fileOf(name, 'cpu') } });
}

async function quickThenMedium() {
  await tests('quick', quickTests, { isLive: true, env: behindProxy });
  await tests('medium', mediumTests, { isLive: true });
}

/** Fixed seeds make the result depend only on the change under test. */
async function simulate(clusters, fleets) {
  // tsx names every closure when it is created, and the fleet simulator then takes half as long again.
  const bundle = fileOf('fleet', 'mjs');
  const options = ['--bundle', '--platform=node', '--format=esm', '--packages=external', `--outfile=${bundle}`];
  const fleet = async () => {
    await step('bundle', ['npx', 'esbuild', 'test/sim/releases/main.ts', ...options]);
    await step('fleet', withPriority(19, ['node', bundle, '--from', '1', '--seeds', String(fleets)]));
  };
  await Promise.all([step('sim', withPriority(19, ts('test/sim/main.ts', clusters))), fleet()]);
}

function compat(args, options) {
  counted.push('compat');
  return step('compat', [...ts('test/compat/main.ts', args), '--report', fileOf('compat', 'json')], options);
}

/** Returns the environment of the steps that start many processes. See host-node.mjs. */
function withHostNode() {
  if (!process.env.QUORATE_HOST_NODE) return {};
  // Its own directory, such as /usr/bin, would also hide the Go and Python that come first in PATH.
  const directory = path.join(reports, 'host-node');
  mkdirSync(directory);
  for (const program of ['node', 'npm', 'npx'])
    symlinkSync(path.join(path.dirname(process.env.QUORATE_HOST_NODE), program), path.join(directory, program));
  return withNodeIn(directory);
}

/** The CPU time of all of the host's processes since it booted. */
function hostCpuSeconds() {
  return cpus().reduce((sum, { times }) => sum + times.user + times.nice + times.sys + times.irq, 0) / 1000;
}

const [name, ...otherNodes] = process.argv.slice(2);
if (!Object.hasOwn(pipelines, name)) {
  console.error('usage: node .ci/pipeline.mjs short | full [MAJOR=DIRECTORY...]');
  process.exit(2);
}
process.chdir(root);
await takeLock(`the ${name} pipeline`);
const reports = path.join(root, 'ci-reports', name);
rmSync(reports, { recursive: true, force: true });
mkdirSync(reports, { recursive: true });
const fileOf = (step, extension) => path.join(reports, `${step}.${extension}`);
// The terminal interrupts the steps too.
process.on('SIGINT', () => process.exit(130));
setAsideDownloadVariables();
process.env.QUORATE_REPEATS_FILE = fileOf('repeats', 'jsonl');

// .ci/run has installed the dependencies.
const { QUORATE_INSTALL_SECONDS = 0, QUORATE_INSTALL_TIMES } = process.env;
if (QUORATE_INSTALL_TIMES) {
  durations.install = Number(QUORATE_INSTALL_SECONDS);
  writeFileSync(fileOf('install', 'times'), QUORATE_INSTALL_TIMES);
}

const start = { ms: performance.now(), hostCpu: hostCpuSeconds() };
// Every step then finds the build complete, and none changes files that another is reading.
await step('build', build, { isLive: true });
const options = await pipelines[name]();
const seconds = (durations.install ?? 0) + (performance.now() - start.ms) / 1000;
writeFileSync(fileOf('run', 'json'), JSON.stringify({ durations, seconds, hostCpu: hostCpuSeconds() - start.hostCpu }));
console.log(`reports: ${reports}`);
process.exitCode = await runInForeground(['node', '.ci/report.mjs', ...options, reports, ...counted]);
