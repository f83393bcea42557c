/** Installs the requirements.txt of a Python program of the `verify` tasks. */
import { execFileSync } from 'node:child_process';
import path from 'node:path';
import { runOrThrow } from '../compat/processes.js';
import { type Build, buildOnce, directoryOf } from './cached-build.js';

const pythonIn = (directory: string) => path.join(directory, 'venv', 'bin', 'python');
let interpreter: string | undefined;

function buildOf(project: string): Build {
  interpreter ??= execFileSync('python3', ['-c', 'import sys; print(sys.executable, sys.version)'], {
    encoding: 'utf8',
  });
  return { project, inputs: ['requirements.txt'], settings: [interpreter] };
}

export function installRequirements(project: string): Promise<void> {
  return buildOnce(buildOf(project), async (cwd) => {
    await runOrThrow(['python3', '-m', 'venv', 'venv'], { cwd });
    await runOrThrow([pythonIn(cwd), '-m', 'pip', 'install', '--quiet', '--no-compile', '-r', 'requirements.txt'], {
      cwd,
    });
  });
}

/** Returns the interpreter that has the project's requirements. */
export function pythonOf(project: string): string {
  return pythonIn(directoryOf(buildOf(project)));
}
