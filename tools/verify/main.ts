/** `npm run verify -- all`: runs the verify tasks and prints one table of their results. */
import path from 'node:path';
import { Argument, Command } from 'commander';
import { tasksOf } from '../tasks.mjs';
import { prerequisite } from './prerequisites.js';
import { Results } from './results.js';
import { type Job, Runner } from './runner.js';
import { sourceOf } from './source.js';
import { tableOf } from './table.js';

const checkout = path.join(import.meta.dirname, '../..');
const jobs = tasksOf('verify')
  .filter(({ name }) => name !== 'all')
  .map(
    ({ name, needs = [], options = [], background }): Job => ({
      name,
      command: [process.execPath, 'tools/run.mjs', 'verify', name, ...options],
      needs: needs.map(prerequisite),
      background,
    }),
  );
const names = jobs.map(({ name }) => name);

const program = new Command('npm run verify -- all')
  .description('Runs the tasks that have not passed on this source code. Exits with 0 only if every task has passed.')
  .addArgument(new Argument('[tasks...]', 'run only these tasks, even if they have passed').choices(names))
  .option('--results <directory>', 'the directory for results and logs', 'verify-results')
  .option('--report', 'only print the table')
  .exitOverride(({ exitCode }) => process.exit(exitCode === 0 ? 0 : 2))
  .parse();
const options = program.opts<{ results: string; report?: true }>();
const results = new Results(path.resolve(options.results));

if (!options.report) {
  const interrupt = new AbortController();
  for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP']) process.on(signal, () => interrupt.abort());
  const report = (line: string) => console.error(`${new Date().toTimeString().slice(0, 8)} ${line}`);
  report(`the logs are in ${results.directory}`);
  const runner = new Runner({ checkout, results, signal: interrupt.signal, report });
  const named = [...new Set(program.args)].flatMap((wanted) => jobs.filter(({ name }) => name === wanted));
  await (named.length > 0 ? runner.run(named) : runner.resume(jobs));
}
const { text, allPassed } = tableOf(names, results, sourceOf(checkout));
console.log(text);
process.exitCode = allPassed ? 0 : 1;
