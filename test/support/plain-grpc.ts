/** Starts the programs of examples/plain-grpc, which print the same lines. */
import { spawn } from 'node:child_process';
import path from 'node:path';
import type { TestContext } from 'vitest';
import { packageFile } from '../../src/base/package.js';
import { RunningCommand } from './command.js';
import { until } from './until.js';
import { installRequirements, pythonOf } from './virtual-environment.js';

const pythonProject = packageFile('examples/plain-grpc/python');

/** Installs the requirements of the Python program, and returns its command line. */
export async function failoverExample(): Promise<string[]> {
  await installRequirements(pythonProject);
  return [pythonOf(pythonProject), path.join(pythonProject, 'failover.py')];
}

export function startExample(
  { onTestFinished }: TestContext,
  env: NodeJS.ProcessEnv,
  words: readonly string[] = [],
  [file = '', ...args]: readonly string[] = [process.execPath, packageFile('examples/plain-grpc/main.mjs')],
) {
  // gRPC sends even loopback traffic to a proxy by default. Nothing listens at this one.
  const behindProxy = { http_proxy: 'http://127.0.0.1:1', ...env };
  const program = new RunningCommand(spawn(file, [...args, ...words], { env: behindProxy }));
  onTestFinished(() => program.signal('SIGKILL'));
  const printed = (label: string) =>
    program.output.split('\n').flatMap((line) => (line.startsWith(label) ? line.slice(label.length + 1) : []));
  const shows = (label: string, text: string) =>
    until(`it prints "${label} ${text}"`, () => printed(label).at(-1) === text).catch((cause: unknown) => {
      throw new Error(program.output + program.errors, { cause });
    });
  return { program, printed, shows };
}
