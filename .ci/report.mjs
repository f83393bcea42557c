/**
 * Summarizes a run of the pipeline: `node .ci/report.mjs [--every-file] DIRECTORY STEP…`. Each named step must have left
 * STEP.json in the directory, as a Vitest report or as `{ passed, failed }`. Any step that failed has left STEP.failed.
 * The times come from run.json, STEP.times (see .ci/timed) and STEP.cpu (see test/support/record-cpu-time.ts).
 */
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import path from 'node:path';
import { parseArgs } from 'node:util';

const { values, positionals } = parseArgs({ options: { 'every-file': { type: 'boolean' } }, allowPositionals: true });
const [directory, ...names] = positionals;

function readStep(name) {
  try {
    const report = JSON.parse(readFileSync(path.join(directory, `${name}.json`), 'utf8'));
    const { passed = report.numPassedTests, failed = report.numFailedTests, testResults = [] } = report;
    const files = testResults.map((file) => ({ ...file, name: path.relative('.', file.name) }));
    return { passed, failed: failed || Number(passed === 0), files };
  } catch {
    return { passed: 0, failed: 1, files: [] };
  }
}

function readOptional(name) {
  const file = path.join(directory, name);
  return existsSync(file) ? readFileSync(file, 'utf8') : '';
}

const readLines = (name) => readOptional(name).split('\n').filter(Boolean).map(JSON.parse);
const sumOf = (numbers) => numbers.reduce((sum, each) => sum + each, 0);
const inMinutes = (seconds) => `${(seconds / 60).toFixed(1)} min`;

/** Adds up the shell's times, such as 1m2.5s. */
function cpuSecondsOf(step) {
  const times = [...readOptional(`${step}.times`).matchAll(/(\d+)m([\d.,]+)s/g)];
  return sumOf(times.map(([, minutes, seconds]) => minutes * 60 + Number(seconds.replace(',', '.'))));
}

function printTimes({ durations, seconds, hostCpu }) {
  const row = (name, cpu, wall) => `${name}: ${inMinutes(cpu)} / ${inMinutes(wall)}`;
  const total = sumOf(Object.keys(durations).map(cpuSecondsOf));
  printList('times (CPU / wall):', [
    ...Object.entries(durations).map(([name, wall]) => row(name, cpuSecondsOf(name), wall)),
    row('total', total, seconds),
  ]);
  // The host's time is measured from the end of the installation.
  const rest = Math.max(0, hostCpu - (total - cpuSecondsOf('install')));
  console.log(`CPU time outside the steps (the kernel and other programs): ${inMinutes(rest)}`);
}

/** Returns the start of a failure's message, and the line of the test at which it occurred. */
function gistOf(text) {
  const lines = text.split(/\n+/);
  const place = lines.findIndex((line) => /^\s+at .*\.test\.ts:/.test(line));
  return lines.filter((_, at) => at < 5 || at === place);
}

function printList(title, lines) {
  console.log([title, ...lines].join('\n  '));
}

const steps = new Map(names.map((name) => [name, readStep(name)]));
// An uncaught error can fail a step without failing any of its tests.
for (const { name, ext } of readdirSync(directory).map(path.parse))
  if (ext === '.failed' && !steps.get(name)?.failed) steps.set(name, { ...readStep(name), failed: 1 });

const files = [...steps.values()].flatMap((step) => step.files);
const costs = [...steps].flatMap(([step, { files }]) => {
  const cpu = new Map(readLines(`${step}.cpu`).map(({ file, seconds }) => [file, seconds]));
  return files.map(({ name, startTime, endTime }) => ({
    title: `${name} (${step})`,
    cpu: cpu.get(name) ?? 0,
    wall: (endTime - startTime) / 1000,
  }));
});
printList(
  'costliest test files (CPU / wall):',
  costs
    .toSorted((a, b) => b.cpu - a.cpu)
    .slice(0, 30)
    .map(({ title, cpu, wall }) => `${Math.round(cpu)} s / ${Math.round(wall)} s ${title}`),
);
readLines('run.json').forEach(printTimes);

const testsWhere = (matches) =>
  files.flatMap(({ name, assertionResults }) =>
    assertionResults
      .filter(({ status }) => matches(status))
      .map(({ fullName, failureMessages = [] }) =>
        [`${name}: ${fullName}`, ...failureMessages.flatMap(gistOf)].join('\n    '),
      ),
  );
const skipped = new Set(testsWhere((status) => status !== 'passed' && status !== 'failed'));
printList(`skipped tests: ${skipped.size}`, [...skipped].sort());
// See test/support/repeats.ts.
const repeats = readLines('repeats.jsonl');
const timesOf = (subject) => repeats.filter((each) => each.subject === subject).length;
const lastReasons = new Map(repeats.map(({ subject, reason }) => [subject, reason]));
printList(
  `repeated checks: ${repeats.length}`,
  [...lastReasons].map(([subject, reason]) => `${timesOf(subject)} x ${subject}: ${reason}`),
);
const failures = testsWhere((status) => status === 'failed');
if (failures.length > 0) printList('failed tests:', failures);

// A file that no Vitest project matches would otherwise go unnoticed.
const ran = new Set(files.map(({ name }) => name));
const missed = (values['every-file'] ? readdirSync('test', { recursive: true }) : [])
  .map((file) => path.join('test', file))
  .filter((file) => file.endsWith('.test.ts') && !file.includes('node_modules') && !ran.has(file));
if (missed.length > 0) printList('test files that did not run:', missed);

printList(
  'steps (passed/failed):',
  [...steps].map(([name, { passed, failed }]) => `${name}: ${passed}/${failed}`),
);
const total = (count) => [...steps.values()].reduce((sum, step) => sum + step[count], 0);
const failed = total('failed') + missed.length;
console.log(`${total('passed')} passed, ${failed} failed`);
process.exitCode = failed === 0 ? 0 : 1;
