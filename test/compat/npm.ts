import { mkdirSync } from 'node:fs';
import path from 'node:path';
import { runOrThrow } from './processes.js';

const quiet = ['--ignore-scripts', '--no-audit', '--no-fund', '--loglevel=error'];

/** Runs npm without lifecycle scripts and returns its output. */
export function npm(args: readonly string[], cwd: string): Promise<string> {
  return runOrThrow(['npm', ...args, ...quiet], { cwd });
}

/** Unpacks the tarball that `npm pack` wrote to `directory` as its `node_modules/quorate`. */
export async function unpackInto(directory: string, packOutput: string): Promise<void> {
  const tarball = packOutput.trim().split('\n').at(-1) ?? '';
  const target = path.join(directory, 'node_modules/quorate');
  mkdirSync(target);
  await runOrThrow(['tar', 'xzf', tarball, '--strip-components=1', '-C', target], { cwd: directory });
}
