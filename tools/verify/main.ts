/** `npm run verify -- all` and `soak`: runs a tier's tasks on HEAD, and prints one table of their results. */
import path from 'node:path';
import { Argument, Command } from 'commander';
import { takeLock } from '../lock.mjs';
import { type Task, tasksOf } from '../tasks.mjs';
import { prerequisite } from './prerequisites.js';
import { Repository } from './repository.js';
import { Results } from './results.js';
import { type Job, runJobs } from './runner.js';
import { hasPassedOn, rowOf, tableOf } from './table.js';

const [tier = 'all', ...words] = process.argv.slice(2);
const tasks = tasksOf('verify').filter((task) => !task.isRunner && (task.tier ?? 'all') === tier);

const program = new Command(`npm run verify -- ${tier}`)
  .description(
    'Checks out HEAD in a worktree, and runs the tasks that have not passed on it. Exits with 0 only if every task in the table has passed, on the commit that its row names.',
  )
  .addArgument(
    new Argument('[tasks...]', 'run only these tasks, even if they have passed').choices(tasks.map(({ name }) => name)),
  )
  .option('--results <directory>', 'the directory for results and logs', 'verify-results')
  .option('--report', 'run nothing, and only print the table')
  .exitOverride(({ exitCode }) => process.exit(exitCode === 0 ? 0 : 2))
  .parse(words, { from: 'user' });
const options = program.opts<{ results: string; report?: true }>();

const repository = new Repository(path.join(import.meta.dirname, '../..'));
const commit = repository.head;
const results = new Results(path.resolve(options.results));
const named = [...new Set(program.args)].flatMap((wanted) => tasks.filter(({ name }) => name === wanted));
const uncommitted = repository.hasUncommittedChanges;

if (!options.report) await run();
const rows = tasks.map(({ name }) => rowOf(name, results));
console.log(tableOf(rows, commit));
if (uncommitted) console.log('Uncommitted changes were not verified.');
process.exitCode = rows.every(({ status }) => status === 'passed') ? 0 : 1;

function due(): Task[] {
  return named.length > 0 ? named : tasks.filter(({ name }) => !hasPassedOn(commit, rowOf(name, results)));
}

async function run(): Promise<void> {
  if (due().length === 0) return;
  await takeLock(`verify ${tier}`);
  const started = performance.now();
  const interrupt = new AbortController();
  for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP']) process.on(signal, () => interrupt.abort());
  const report = (line: string) => console.error(`${new Date().toTimeString().slice(0, 8)} ${line}`);
  report(`verifying ${commit.slice(0, 8)}${uncommitted ? ', without the uncommitted changes' : ''}`);
  report(`the logs are in ${results.directory}`);
  const timeoutMs = (tier === 'soak' ? 4 : 2) * 3_600_000;
  // The previous holder of the lock may have run some of the tasks.
  await runJobs(due().map(jobOf), { repository, commit, results, signal: interrupt.signal, report, timeoutMs });
  report(`took ${((performance.now() - started) / 60_000).toFixed(1)} min`);
}

function jobOf({ name, needs = [], options = [] }: Task): Job {
  return {
    name,
    command: [process.execPath, 'tools/run.mjs', 'verify', name, ...options],
    needs: ['packages', ...needs].map(prerequisite),
  };
}
