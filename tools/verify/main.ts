/** `npm run verify -- all` and `soak`: runs a tier's tasks on HEAD, and prints one table of their results. */
import path from 'node:path';
import { Argument, Command } from 'commander';
import { takeLock } from '../lock.mjs';
import { type Task, tasksOf } from '../tasks.mjs';
import { Inputs } from './inputs.js';
import { prerequisite } from './prerequisites.js';
import { type Range, Repository } from './repository.js';
import { Results } from './results.js';
import { type Job, runJobs } from './runner.js';
import { hasPassedOn, rowOf, tableOf } from './table.js';

const [tier = 'all', ...words] = process.argv.slice(2);
const tasks = tasksOf('verify').filter((task) => !task.isRunner && (task.tier ?? 'all') === tier);

const program: Command = new Command(`npm run verify -- ${tier}`)
  .description(
    'Checks out HEAD in a worktree, and runs the tasks that have not passed on it. Exits with 0 only if every task in the table has passed, on the commit that its row names.',
  )
  .addArgument(
    new Argument('[tasks...]', 'run only these tasks, even if they have passed').choices(tasks.map(({ name }) => name)),
  )
  .option('--affected <range>', 'only the tasks that these commits affect, such as main..HEAD or HEAD~3')
  .option('--results <directory>', 'the directory for results and logs', 'verify-results')
  .option('--report', 'run nothing, and only print the table')
  .exitOverride(({ exitCode }) => process.exit(exitCode === 0 ? 0 : 2))
  .parse(words, { from: 'user' });
const options = program.opts<{ affected?: string; results: string; report?: true }>();

const repository = new Repository(path.join(import.meta.dirname, '../..'));
const { commit, range } = pin();
const results = new Results(path.resolve(options.results));
const named = [...new Set(program.args)].flatMap((wanted) => tasks.filter(({ name }) => name === wanted));
const listed = range ? [...new Set([...affectedBy(range), ...named])] : tasks;
const uncommitted = repository.hasUncommittedChanges;

if (!options.report) await run();
const rows = listed.map(({ name }) => rowOf(name, results));
console.log(rows.length > 0 ? tableOf(rows, commit) : `${options.affected} affects no task.`);
if (uncommitted) console.log('Uncommitted changes were not verified.');
process.exitCode = rows.every(({ status }) => status === 'passed') ? 0 : 1;

function pin(): { commit: string; range?: Range } {
  try {
    const commit = repository.resolve('HEAD');
    return options.affected === undefined ? { commit } : { commit, range: repository.resolveRange(options.affected) };
  } catch (error) {
    program.error(`error: ${(error as Error).message}`);
  }
}

function affectedBy(range: Range): Task[] {
  const inputs = new Inputs(repository);
  return tasks.filter((task) => {
    const change = inputs.changeAffecting(task, range);
    if (change !== undefined) console.error(`${task.name} is affected by ${change}`);
    return change !== undefined;
  });
}

function due(): Task[] {
  return named.length > 0 ? named : listed.filter(({ name }) => !hasPassedOn(commit, rowOf(name, results)));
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
