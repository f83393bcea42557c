/** Helpers for member processes that are expected to exit on their own. */
import { spawn } from 'node:child_process';
import { fileURLToPath } from 'node:url';
import { expect } from 'vitest';
import type { ExitCode } from '../../src/base/errors.js';
import type { TestCluster } from './cluster.js';
import { errorLines } from './undisturbed.js';

const main = fileURLToPath(new URL('../../dist/bin/quorate.cjs', import.meta.url));
const deadlineMs = 30_000;

export interface EndedRun {
  /** Null if the process had to be killed. */
  readonly exitCode: number | null;
  readonly output: string;
}

/** Starts a standalone member and waits for it to exit. Kills it after 30 seconds. */
export function runToEnd(settings: string, name: string): Promise<EndedRun> {
  return new Promise((resolve, reject) => {
    const child = spawn(process.execPath, [main, 'member', '--name', name, '--settings', settings], {
      stdio: ['ignore', 'pipe', 'pipe'],
      timeout: deadlineMs,
      killSignal: 'SIGKILL',
    });
    let output = '';
    const collect = (chunk: Buffer) => {
      output += chunk.toString();
    };
    child.stdout.on('data', collect);
    child.stderr.on('data', collect);
    child.once('error', reject);
    child.once('close', (exitCode) => resolve({ exitCode, output }));
  });
}

/** Returns the member's fatal error message. Fails on multiple errors, a stack trace or an unexpected exit code. */
export function fatalMessage({ exitCode, output }: EndedRun, expected: ExitCode): string {
  expect({ exitCode, output }).toEqual({ exitCode: expected, output });
  const found = errorLines(output);
  expect(found).toHaveLength(1);
  const [line = ''] = found;
  const sentence = line.startsWith('{') ? String(JSON.parse(line).msg) : line.replace(/^error: /, '');
  expect(sentence).toMatch(/^\S.{20,600}$/);
  return sentence;
}

/** Returns the fatal error message of a cluster member, looking at its output from offset `from`. */
export async function fatalMessageOf(
  cluster: TestCluster,
  name: string,
  expected: ExitCode,
  from: number,
): Promise<string> {
  const exitCode = await cluster.exitCode(name);
  return fatalMessage({ exitCode, output: cluster.output(name).slice(from) }, expected);
}
