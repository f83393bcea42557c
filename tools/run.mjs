/** Runs a task of tasks.mjs: `node tools/run.mjs GROUP [NAME] [OPTIONS]`. Without a name, lists the group's tasks. */
import path from 'node:path';
import { runInForeground } from './foreground.mjs';
import { goDirectory, programDirectories } from './installed.mjs';
import { takeLock } from './lock.mjs';
import { defaults, tasksOf } from './tasks.mjs';

const [group, ...words] = process.argv.slice(2);
const tasks = tasksOf(group);
if (words[0]?.startsWith('-') && defaults[group]) words.unshift(defaults[group]);
const [name, ...options] = words;
const task = tasks.find((each) => each.name === name);

if (name === undefined || name === '--help' || name === '-h') console.log(usage());
else if (task === undefined) {
  console.error(`unknown name ${JSON.stringify(name)}\n\n${usage()}`);
  process.exitCode = 2;
} else {
  process.env.PATH = [goDirectory, process.env.PATH, ...programDirectories].join(path.delimiter);
  await import('./npm-script.mjs');
  const onlyPrints = options.some((option) => ['--help', '-h', '--list'].includes(option));
  if (group !== 'example' && !task.isRunner && !onlyPrints) await takeLock(`${group} ${name}`);
  const commands = task.isRunner ? [...task.commands] : [['node', 'tools/build.mjs'], ...task.commands];
  const last = commands.pop();
  for (const command of [...commands, [...last, ...options]]) {
    process.exitCode = await runInForeground(command);
    if (process.exitCode !== 0) break;
  }
}

function usage() {
  const width = Math.max(...tasks.map((each) => each.name.length));
  const rows = tasks.map((each) => `  ${each.name.padEnd(width)}  ${each.description}`);
  return [`npm run ${group} -- NAME [OPTIONS]`, '', ...rows].join('\n');
}
