/**
 * Chaos test with real processes. Injects faults on a seeded schedule while all kinds of traffic go through every
 * member, then validates the history against docs/internals/guarantees.md. On a violation, keeps the history and exits
 * with 1.
 *
 *    npm run chaos -- [--minutes 1] [--seed N] [--members 3] [--tls] [--keep]
 *    npm run chaos -- --last-release                       mixes in members of the last release
 *    npm run chaos -- --busy-host                          only reports what a starved cluster may do, such as a late expiry
 *    npm run chaos -- --check DIRECTORY                    validates a saved history again
 *    npm run chaos -- --damage [--rounds 100] [--seed N]   corrupts members' files (damage/rounds.ts)
 *    npm run chaos -- --planted [--only name,…]            checks that a short chaos run finds each planted bug
 */
import { setMaxListeners } from 'node:events';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import { seededRandom } from '../../src/base/random.js';
import { handleTerminationSignals } from '../../src/base/system/termination-signals.js';
import { releasedCommand } from '../compat/built-release.js';
import { until } from '../support/until.js';
import { damageRounds } from './damage/rounds.js';
import { damage } from './faults/damage.js';
import { fullDisk, mountDisk } from './faults/full-disk.js';
import { linkFaults } from './faults/links.js';
import { adding, removing, replacing } from './faults/membership.js';
import { processFaults } from './faults/processes.js';
import { injectUntil, plan } from './faults/schedule.js';
import { type MemberChange, Recorder, readHistory } from './history.js';
import { huntAll } from './planted/hunt.js';
import { coverageLines, findingLines, reportOf } from './report.js';
import { Traffic } from './traffic/traffic.js';
import { onBusyHost, validators } from './validators/index.js';
import { VersionMix } from './versions.js';
import { divertWarnings } from './warnings.js';
import { World } from './world.js';

/** The fault-free period at the end, long enough for the last leases to expire and for watches to see it. */
const calmMs = 7_000;

interface Recorded {
  /** The problems found during the run. */
  readonly problems: readonly string[];
  readonly coverage: readonly string[];
}

const { values } = parseArgs({
  options: {
    minutes: { type: 'string', default: '1' },
    seed: { type: 'string', default: String(Math.floor(Math.random() * 1_000_000)) },
    members: { type: 'string', default: '3' },
    'last-release': { type: 'boolean', default: false },
    'busy-host': { type: 'boolean', default: false },
    check: { type: 'string' },
    tls: { type: 'boolean', default: false },
    keep: { type: 'boolean', default: false },
    damage: { type: 'boolean', default: false },
    rounds: { type: 'string', default: '100' },
    planted: { type: 'boolean', default: false },
    only: { type: 'string' },
  },
});

// The members are killed when this process exits.
handleTerminationSignals({ end: () => process.exit(130) });

if (values.planted) process.exitCode = (await huntAll(values.only?.split(','))) ? 0 : 1;
else if (values.damage) process.exitCode = (await damageRounds(Number(values.seed), Number(values.rounds))) ? 0 : 1;
else if (values.check === undefined) await run();
else process.exitCode = (await judge(values.check, [])) ? 0 : 1;

async function run(): Promise<void> {
  const { seed, minutes, members } = values;
  const flags = (['tls', 'last-release', 'busy-host'] as const).flatMap((name) => (values[name] ? ` --${name}` : []));
  const replay = `npm run chaos -- --minutes ${minutes} --seed ${seed} --members ${members}${flags.join('')}`;
  console.log(`seed ${seed}: ${replay}`);
  const directory = await mkdtemp(path.join(tmpdir(), 'quorate-chaos-'));
  const countWarnings = divertWarnings(path.join(directory, 'warnings.log'));
  const { problems, coverage } = await record(directory, Number(seed), Number(minutes) * 60_000, Number(members));
  console.log(`\nclient warnings (--keep saves them in warnings.log): ${countWarnings().join(', ') || 'none'}`);
  const isGreen = await judge(directory, problems);
  console.log(`\n${coverage.join('\n')}`);
  if (isGreen) console.log(`\nno violations (seed ${seed})`);
  if (isGreen && !values.keep) {
    await rm(directory, { recursive: true });
    return;
  }
  console.log(
    `\nhistory kept in ${directory}\nreplay the schedule: ${replay}\nvalidate the history again: npm run chaos -- --check ${directory}`,
  );
  if (!isGreen) process.exitCode = 1;
}

/** Runs a cluster under faults and records its history. */
async function record(directory: string, seed: number, durationMs: number, members: number): Promise<Recorded> {
  const { 'last-release': isMixed, tls } = values;
  const versions = isMixed ? new VersionMix(await releasedCommand(), seededRandom(seed + 2)) : undefined;
  const recorder = new Recorder(directory);
  const world = await World.prepare(seededRandom(seed + 1), members, tls, versions);
  let started = performance.now();
  const report = (message: string) =>
    console.log(`${((performance.now() - started) / 1_000).toFixed(1).padStart(6)} s  ${message}`);
  let unmount: (() => void) | undefined;
  const calls = new AbortController();
  // Every caller listens to this signal.
  setMaxListeners(0, calls.signal);
  try {
    const diskMember = world.names.at(-1) ?? '';
    unmount = await mountDisk(world, diskMember);
    if (unmount) world.stays.add(diskMember);
    for (const name of world.names) await world.boot(name);
    await world.awaitRecovery();
    started = performance.now();
    const traffic = new Traffic(world, { recorder, random: world.random, signal: calls.signal });
    await traffic.start();
    const change = (made: MemberChange) => recorder.add('memberChanges', made);
    const changes = [adding, removing, replacing].map((make) => make(change));
    const filling = fullDisk(diskMember);
    const faults = [...processFaults, ...linkFaults, damage, filling, ...changes];
    const possible = faults.filter((fault) => unmount || fault !== filling);
    const schedule = plan(seededRandom(seed), possible);
    const isOver = () => performance.now() >= started + durationMs - calmMs;
    const outcomes = await injectUntil(isOver, world, schedule, recorder, report);
    if (world.problems.length === 0) await delay(calmMs, undefined, { signal: world.signal }).catch(() => undefined);
    calls.abort();
    await traffic.finish();
    if (world.problems.length === 0) {
      await traffic.settle();
      await recordFinalStates(world, recorder);
    }
    await traffic.stopWatches();
    report(`on disk: ${await world.diskUse()}`);
    if (world.problems.length > 0 || values.keep)
      for (const name of world.cluster.started)
        await writeFile(path.join(directory, `${name}.log`), world.cluster.output(name));
    const kinds = faults.map(({ kind }) => kind);
    const coverage = [...coverageLines(kinds, outcomes), ...(versions ? [versions.coverageLine()] : [])];
    return { problems: world.problems, coverage };
  } finally {
    calls.abort();
    for (const name of world.cluster.started) world.expectEnd(name);
    await Promise.all(world.cluster.started.map((name) => world.cluster.kill(name)));
    unmount?.();
    await world.close();
    await recorder.close();
  }
}

async function recordFinalStates(world: World, recorder: Recorder): Promise<void> {
  const states = await until(
    'all members have the same applied index',
    async () => {
      const found = (await world.statuses(true)).filter((state) => state !== undefined);
      const indexes = new Set(found.map(({ stateHashIndex }) => stateHashIndex));
      return found.length === world.names.length && indexes.size === 1 ? found : undefined;
    },
    60_000,
  ).catch(() => {
    world.problem('the members did not converge on one index');
    return [];
  });
  for (const { name, stateHashIndex, stateHash } of states)
    recorder.add('finals', { member: name, index: stateHashIndex, hash: stateHash });
}

/**
 * Prints the report and runs the validators. A run that ended early is not validated, because its final state is
 * unknown.
 */
async function judge(directory: string, problems: readonly string[]): Promise<boolean> {
  const history = await readHistory(directory);
  for (const line of reportOf(history)) console.log(line);
  console.log('\nvalidators:');
  let violations = problems.length;
  if (problems.length === 0) {
    for (const [name, validate] of Object.entries(validators)) {
      const finding = validate(values['busy-host'] ? onBusyHost(history) : history);
      for (const line of findingLines(name, finding)) console.log(line);
      violations += finding.violations.length;
    }
  } else console.log('  not run: the run ended early');
  for (const message of problems) console.log(`  VIOLATION run: ${message}`);
  return violations === 0;
}
