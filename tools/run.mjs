/** Runs a task of tasks.mjs: `node tools/run.mjs GROUP [NAME] [OPTIONS]`. Without a name, lists the group's tasks. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { constants } from 'node:os';
import path from 'node:path';
import { programDirectories } from './installed.mjs';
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
  process.env.PATH = [process.env.PATH, ...programDirectories].join(path.delimiter);
  const commands = [...task.commands];
  const last = commands.pop();
  for (const command of [['node', 'tools/build.mjs'], ...commands, [...last, ...options]]) {
    process.exitCode = await run(command);
    if (process.exitCode !== 0) break;
  }
}

function usage() {
  const width = Math.max(...tasks.map((each) => each.name.length));
  const rows = tasks.map((each) => `  ${each.name.padEnd(width)}  ${each.description}`);
  return [`npm run ${group} -- NAME [OPTIONS]`, '', ...rows].join('\n');
}

/**
 * Runs a command and returns its exit code. Keeps waiting after a signal, so that the prompt returns only after the
 * task has stopped its servers.
 */
async function run([program, ...args]) {
  const child = spawn(program, args, { stdio: 'inherit' });
  // The terminal sends Ctrl-C to the child as well.
  process.removeAllListeners('SIGINT').on('SIGINT', () => {});
  process.removeAllListeners('SIGTERM').on('SIGTERM', () => child.kill());
  const [code, signal] = await once(child, 'exit');
  return code ?? 128 + constants.signals[signal];
}
