/**
 * Summarizes a run of the pipeline: `node .ci/report.mjs DIRECTORY STEP…`. Each named step must have left its counts in the
 * directory (see results.mjs), and any step that failed has left STEP.failed. The times come from run.json, STEP.times (see
 * .ci/timed) and STEP.cpu (see test/support/record-cpu-time.ts).
 */
import { failedSteps, readLines, readOptional, readStep } from './results.mjs';

const [directory, ...names] = process.argv.slice(2);
/** The gate's budget, as a multiple of the CPU time of the quick and medium tests. It never fails a run. */
const budget = 4;

const sumOf = (numbers) => numbers.reduce((sum, each) => sum + each, 0);
const inMinutes = (seconds) => `${(seconds / 60).toFixed(1)} min`;

/** Adds up the shell's times, such as 1m2.5s. */
function cpuSecondsOf(step) {
  const times = [...readOptional(directory, `${step}.times`).matchAll(/(\d+)m([\d.,]+)s/g)];
  return sumOf(times.map(([, minutes, seconds]) => minutes * 60 + Number(seconds.replace(',', '.'))));
}

function printTimes({ durations, seconds, hostCpu }) {
  const row = (name, cpu, wall) => `${name}: ${inMinutes(cpu)} / ${inMinutes(wall)}`;
  const total = sumOf(Object.keys(durations).map(cpuSecondsOf));
  printList('times (CPU / wall):', [
    ...Object.entries(durations).map(([name, wall]) => row(name, cpuSecondsOf(name), wall)),
    row('total', total, seconds),
  ]);
  const afterInstall = total - cpuSecondsOf('install');
  // The host's time is measured from the end of the installation.
  const rest = Math.max(0, hostCpu - afterInstall);
  console.log(`CPU time outside the steps (the kernel and other programs): ${inMinutes(rest)}`);
  const ratio = (afterInstall / (cpuSecondsOf('quick') + cpuSecondsOf('medium'))).toFixed(2);
  console.log(`CPU time without the installation: ${ratio} times quick and medium (the gate's budget is ${budget})`);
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

const steps = new Map([...names, ...failedSteps(directory)].map((name) => [name, readStep(directory, name)]));
const [run] = readLines(directory, 'run.json');

const files = [...steps.values()].flatMap((step) => step.files);
const costs = [...steps].flatMap(([step, { files }]) => {
  const cpu = new Map(readLines(directory, `${step}.cpu`).map(({ file, seconds }) => [file, seconds]));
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
if (run) printTimes(run);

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
const repeats = readLines(directory, 'repeats.jsonl');
const timesOf = (subject) => repeats.filter((each) => each.subject === subject).length;
const lastReasons = new Map(repeats.map(({ subject, reason }) => [subject, reason]));
printList(
  `repeated checks: ${repeats.length}`,
  [...lastReasons].map(([subject, reason]) => `${timesOf(subject)} x ${subject}: ${reason}`),
);
const failures = [
  ...testsWhere((status) => status === 'failed'),
  ...files.flatMap(({ name, failed, message }) => (failed && message ? [name, ...gistOf(message)].join('\n    ') : [])),
  ...[...steps].flatMap(([step, { errors }]) => errors.map(({ message }) => `uncaught in ${step}: ${message}`)),
];
if (failures.length > 0) printList('failed tests:', failures);

// A file that no Vitest project matches would otherwise go unnoticed.
const ran = new Set(files.map(({ name }) => name));
const missed = (run?.expectedFiles ?? []).filter((file) => !ran.has(file));
if (missed.length > 0) printList('test files that did not run:', missed);

// See repeat.mjs.
const repeatedFiles = readLines(directory, 'repeated-files.jsonl');
const counts = [...steps].map(([name, { passed, files, otherFailures }]) => {
  const isOutweighed = (file) => repeatedFiles.some((each) => each.hasPassed && each.file === file.name);
  const failed = otherFailures + sumOf(files.filter((file) => !isOutweighed(file)).map((file) => file.failed));
  return { name, passed, failed };
});
printList(
  'steps (passed/failed):',
  counts.map(({ name, passed, failed }) => `${name}: ${passed}/${failed}`),
);
printList(
  `repeated files: ${repeatedFiles.length}`,
  repeatedFiles.map(({ file, hasPassed }) => `${file} failed, and then ${hasPassed ? 'passed twice' : 'failed again'}`),
);
const failed = sumOf(counts.map((step) => step.failed)) + missed.length;
console.log(`${sumOf(counts.map((step) => step.passed))} passed, ${failed} failed`);
process.exitCode = failed === 0 ? 0 : 1;
