/** Finds or creates a Python environment with the packages that the services import. */
import { spawnSync } from 'node:child_process';
import { fileURLToPath } from 'node:url';
import { downloadVariables } from '../../tools/download-variables.mjs';
import type { Programs } from './programs.js';

const file = (name: string) => fileURLToPath(new URL(name, import.meta.url));
const own = file('.venv/bin/python');

/** Returns the system Python or the example's virtual environment, or undefined if neither has the packages. */
export function findPython(): string | undefined {
  return ['python3', own].find((python) => spawnSync(python, ['-c', 'import flask, consul']).status === 0);
}

/** Creates the example's virtual environment and returns its interpreter. */
export async function makePython(programs: Programs): Promise<string> {
  if (spawnSync('python3', ['--version']).error) throw new Error('the services need python3, which is not installed');
  await programs.run('python3 -m venv', ['python3', '-m', 'venv', file('.venv')]);
  const install = [own, '-m', 'pip', 'install', '--quiet', '--requirement', file('requirements.txt')] as const;
  await programs.run('pip', install, downloadVariables());
  return own;
}
