/**
 * Usage:
 *    npm run sim -- [--seed N] [--seeds N] [--from N] [--users | --no-users] [--with WORKLOAD,…] [--keep-going] [--verbose]
 *    npm run sim -- --fleet                     (see releases/main.ts)
 *    npm run sim -- --client                    (see client/main.ts)
 *    npm run sim -- --recovery                  (see recovery/main.ts)
 *    npm run sim -- --mutants [--only name,…]   (see mutants/main.ts)
 */
import { parseArgs } from 'node:util';
import { Simulation } from './simulation.js';
import { parseWorkloads, workloads } from './workloads.js';
import { World } from './world.js';

if (process.argv.includes('--mutants')) {
  await import('./mutants/main.js');
  process.exit();
}
if (process.argv.includes('--fleet')) {
  await import('./releases/main.js');
  process.exit();
}
if (process.argv.includes('--client')) {
  await import('./client/main.js');
  process.exit();
}
if (process.argv.includes('--recovery')) {
  await import('./recovery/main.js');
  process.exit();
}
const { values } = parseArgs({
  options: {
    seed: { type: 'string' },
    seeds: { type: 'string' },
    from: { type: 'string' },
    'keep-going': { type: 'boolean', default: false },
    users: { type: 'boolean', default: false },
    'no-users': { type: 'boolean', default: false },
    with: { type: 'string' },
    verbose: { type: 'boolean', default: false },
  },
});
const from = Number(values.seed ?? values.from ?? Math.floor(Math.random() * 1e9));
const count = values.seed === undefined ? Number(values.seeds ?? 100) : 1;
const wanted = parseWorkloads(values.with);
let running = from;
let skipped = 0;

process.on('unhandledRejection', (reason) => {
  const text = reason instanceof Error ? (reason.stack ?? reason.message) : String(reason);
  process.stdout.write(`${text}\nviolation: promises: a rejection that nobody handled (seed ${running})\n`);
  process.exit(1);
});

process.stdout.write(`seeds ${from} to ${from + count - 1}\n`);
const started = performance.now();
let simulatedMs = 0;
let events = 0;
let calls = 0;
let acknowledged = 0;
let violations = 0;
let trips = 0;
let drains = 0;
let completeDrains = 0;
let told = 0;
let withUsers = 0;
const judged = { allowed: 0, refused: 0, repeats: 0, shown: 0, denied: 0, endedStreams: 0 };

/** Yields, for each run, whether it uses authentication. By default every fourth seed runs a second time with it. */
function* worlds(): Generator<boolean> {
  for (; running < from + count; running++) {
    if (running > from && (running - from) % 500 === 0) process.stdout.write(`… seed ${running}\n`);
    if (!wanted.every((name) => workloads[name](new World(running)))) {
      skipped++;
      continue;
    }
    if (!values.users) yield false;
    if (values.users || (!values['no-users'] && running % 4 === 0)) yield true;
  }
}

for (const users of worlds()) {
  if (values.seed !== undefined) process.stdout.write(`seed ${running}${users ? ' with users' : ''}\n`);
  const report = await new Simulation(running, { verbose: values.verbose, users }).run();
  simulatedMs += report.simulatedMs;
  events += report.events;
  calls += report.calls;
  acknowledged += report.acknowledged;
  trips += report.trips;
  drains += report.drains;
  completeDrains += report.completeDrains;
  told += report.told;
  if (users) withUsers++;
  for (const name of Object.keys(judged) as (keyof typeof judged)[]) judged[name] += report.judged?.[name] ?? 0;
  if (report.violation) {
    const { checker, sentence } = report.violation;
    if (!values.verbose && !values['keep-going']) process.stdout.write(`${report.lastLines.join('\n')}\n`);
    process.stdout.write(`replay: npm run sim -- --seed ${running}${users ? ' --users' : ''}\n`);
    process.stdout.write(`violation: ${checker}: ${sentence} (seed ${running})\n`);
    violations++;
    if (!values['keep-going']) process.exit(1);
  }
  if (values.seed !== undefined) process.stdout.write(`trace ${report.traceHash}, state ${report.stateHash}\n`);
  await new Promise((resolve) => setImmediate(resolve));
}
const simulated = count - skipped;
const seconds = (performance.now() - started) / 1_000;
const { user, system } = process.cpuUsage();
process.stdout.write(
  `${simulated} seeds in ${seconds.toFixed(1)} s (${((user + system) / 1e6).toFixed(1)} s of CPU time): ${((simulated / seconds) * 60).toFixed(0)} seeds per minute, ` +
    `${(simulatedMs / 3_600_000 / (seconds / 3_600)).toFixed(0)} times real time, ` +
    `${(events / simulated).toFixed(0)} events, ${(calls / simulated).toFixed(0)} requests and ${(acknowledged / simulated).toFixed(0)} acknowledged writes per seed; ` +
    `self-preservation started ${trips} times, ${drains} drains finished (${completeDrains} fully acknowledged), ${told} messages to consumers\n`,
);
if (withUsers > 0)
  process.stdout.write(
    `${withUsers} runs with authentication: ${judged.allowed} writes allowed and ${judged.refused} denied when applied, ${judged.repeats} deduplicated, ` +
      `${judged.shown} responses and events checked, ${judged.denied} requests denied, ${judged.endedStreams} streams ended by lost permissions\n`,
  );
if (violations > 0) {
  process.stdout.write(`${violations} seeds with a violation\n`);
  process.exitCode = 1;
}
