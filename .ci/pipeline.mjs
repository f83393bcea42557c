/**
 * Runs the steps of a pipeline, and then prints its report: `node .ci/pipeline.mjs gate`, or `full` with the other versions
 * of Node.js as MAJOR=DIRECTORY. The reports stay in ci-reports/NAME until the next run.
 */
import { mkdirSync, symlinkSync, writeFileSync } from 'node:fs';
import { availableParallelism, cpus } from 'node:os';
import path from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { setAsideDownloadVariables } from '../tools/download-variables.mjs';
import { runInForeground } from '../tools/foreground.mjs';
import { takeLock } from '../tools/lock.mjs';
import { root } from '../tools/project.mjs';
import { repeatFailedFiles } from './repeat.mjs';
import { Steps } from './steps.mjs';
import { allFiles, gateFiles, longProjects, mayRepeat, withMembers, withoutMembers } from './test-files.mjs';

const ts = (file, options) => ['node', '--import', 'tsx', file, ...options.split(' ')];
const withPriority = (nice, command) => ['nice', '-n', String(nice), ...command];
const vitest = ['npx', 'vitest', 'run'];
const projects = (...names) => [...vitest, ...names.flatMap((name) => ['--project', name])];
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
/** The short tests that depend most on the version of Node.js. */
const runtimeTests = ['npm', 'run', 'test:short', '--', 'test/net/', 'test/client/', 'test/e2e/failover.test.ts'];
/** Partitions the leader and kills a member. */
const chaos = ts('test/chaos/main.ts', '--minutes 0.25 --seed 50');
const compat = (options) => ts('test/compat/main.ts', options);

/** Each returns the test files that must have run. */
const pipelines = {
  /** Its verdict must not depend on the host's speed, so no cluster runs beside another. */
  async gate() {
    await quickThenMedium();
    const { shared, isolated, models } = longProjects;
    await Promise.all([
      steps.run('check', check),
      steps.test('long', [...projects(...shared, ...isolated), ...withoutMembers], { isLive: true, env: workers(3) }),
    ]);
    const members = () =>
      steps.test('members', [...projects(...shared, ...isolated), ...withMembers], { isLive: true, env: workers(1) });
    const computations = (nice) =>
      Promise.all([
        steps.test('models', withPriority(nice, [...projects(...models), ...withoutMembers]), { env: workers(2) }),
        simulate(nice, '--from 1 --seeds 8', 50),
      ]);
    // The lowest priority gets only the time that no other program wants, which on a busy host is none.
    if (await hasIdleCores()) await Promise.all([members(), computations(19)]);
    else await members().then(() => computations(0));
    await steps.run('chaos', [...chaos, '--busy-host']);
    await steps.count('upgrade', compat('rolling state --short'));
    await repeatFailedFiles(steps, mayRepeat, vitest);
    return gateFiles;
  },

  /** The CPU is the limit, so the steps that only compute run at a low priority beside those that mostly wait. */
  async full() {
    const hostNode = withHostNode();
    // test/sim plays the other seeds up to 8.
    const background = steps.run('check', withPriority(19, check)).then(() => simulate(19, '--seed 4', 200));
    await quickThenMedium();
    // On a slow host, four files at once starve members until requests miss their default timeout.
    await steps.test('long', projects(...longProjects.shared), { isLive: true, env: { ...hostNode, ...workers(3) } });
    await steps.test('isolated', projects(...longProjects.isolated), { isLive: true, env: workers(3) });
    // The lowest priority could starve a model until it times out.
    const models = steps.test('models', withPriority(10, projects(...longProjects.models)), { env: workers(2) });
    // Its validators take a cluster without a fault for healthy, and other clusters beside it can starve it of its quorum.
    await steps.run('chaos', chaos, { env: hostNode });
    const faults = async () => {
      await steps.run('damage', ts('test/chaos/main.ts', '--damage --rounds 4 --seed 10'), { env: hostNode });
      // The fuzzer is CPU-bound and has deadlines.
      await steps.run('fuzz', ts('test/fuzz/main.ts', '--seed 3 --rounds 1'));
    };
    await Promise.all([steps.count('compat', compat('--short'), { env: hostNode }), faults(), models, background]);
    // A drill's programs lose their leases if they are starved, so every earlier step must have ended.
    await steps.test('drills', projects(...longProjects.drills), { isLive: true, env: hostNode });
    // These run last, because they rewrite dist. LevelDB's binding uses Node-API, so node_modules works with every version.
    for (const [major, directory] of otherNodes.map((each) => each.split(/=(.*)/))) {
      const env = withNodeIn(directory);
      await steps.run(`build-${major}`, [...build, '--force'], { isLive: true, env });
      await steps.test(`node-${major}`, runtimeTests, { isLive: true, env });
    }
    return allFiles;
  },
};

async function quickThenMedium() {
  await steps.test('quick', quickTests, { isLive: true, env: behindProxy });
  await steps.test('medium', mediumTests, { isLive: true });
}

/** Fixed seeds make the result depend only on the change under test. */
async function simulate(nice, clusters, fleets) {
  // tsx names every closure when it is created, and the fleet simulator then takes half as long again.
  const bundle = steps.fileOf('fleet', 'mjs');
  const options = ['--bundle', '--platform=node', '--format=esm', '--packages=external', `--outfile=${bundle}`];
  const fleet = async () => {
    await steps.run('bundle', ['npx', 'esbuild', 'test/sim/releases/main.ts', ...options]);
    await steps.run('fleet', withPriority(nice, ['node', bundle, '--from', '1', '--seeds', String(fleets)]));
  };
  await Promise.all([steps.run('sim', withPriority(nice, ts('test/sim/main.ts', clusters))), fleet()]);
}

/** Returns the environment of the steps that start many processes. See host-node.mjs. */
function withHostNode() {
  if (!process.env.QUORATE_HOST_NODE) return {};
  // Its own directory, such as /usr/bin, would also hide the Go and Python that come first in PATH.
  const directory = path.join(steps.directory, 'host-node');
  mkdirSync(directory);
  for (const program of ['node', 'npm', 'npx'])
    symlinkSync(path.join(path.dirname(process.env.QUORATE_HOST_NODE), program), path.join(directory, program));
  return withNodeIn(directory);
}

/** The CPU time of all of the host's processes since it booted. */
function hostCpuSeconds() {
  return cpus().reduce((sum, { times }) => sum + times.user + times.nice + times.sys + times.irq, 0) / 1000;
}

/** Whether other programs leave a core for the members and some time beside it. Call it while no step runs. */
async function hasIdleCores() {
  const before = hostCpuSeconds();
  await sleep(1_000);
  return availableParallelism() - (hostCpuSeconds() - before) > 1.5;
}

const [name, ...otherNodes] = process.argv.slice(2);
if (!Object.hasOwn(pipelines, name)) {
  console.error('usage: node .ci/pipeline.mjs gate | full [MAJOR=DIRECTORY...]');
  process.exit(2);
}
await takeLock(`the ${name} pipeline`);
const steps = new Steps(path.join(root, 'ci-reports', name));
// The terminal interrupts the steps too.
process.on('SIGINT', () => process.exit(130));
setAsideDownloadVariables();
process.env.QUORATE_REPEATS_FILE = steps.fileOf('repeats', 'jsonl');

// .ci/run has installed the dependencies.
const { durations } = steps;
const { QUORATE_INSTALL_SECONDS = 0, QUORATE_INSTALL_TIMES } = process.env;
if (QUORATE_INSTALL_TIMES) {
  durations.install = Number(QUORATE_INSTALL_SECONDS);
  writeFileSync(steps.fileOf('install', 'times'), QUORATE_INSTALL_TIMES);
}

const start = { ms: performance.now(), hostCpu: hostCpuSeconds() };
// Every step then finds the build complete, and none changes files that another is reading.
await steps.run('build', build, { isLive: true });
const expectedFiles = await pipelines[name]();
const seconds = (durations.install ?? 0) + (performance.now() - start.ms) / 1000;
const hostCpu = hostCpuSeconds() - start.hostCpu;
writeFileSync(steps.fileOf('run', 'json'), JSON.stringify({ durations, seconds, hostCpu, expectedFiles }));
console.log(`reports: ${steps.directory}`);
process.exitCode = await runInForeground(['node', '.ci/report.mjs', steps.directory, ...steps.counted.keys()]);
