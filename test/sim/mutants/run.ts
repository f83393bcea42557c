/** Runs the simulator or unit tests against a mutant, and reports the result. */
import { spawn } from 'node:child_process';
import type { Mutant } from './mutant.js';
import { Copy } from './plant.js';

export type Verdict =
  | { readonly kind: 'found'; readonly by: string; readonly sentence: string; readonly seeds: number }
  | { readonly kind: 'survived' }
  /** The mutant does not run properly, which says nothing about the checks. */
  | { readonly kind: 'broken'; readonly sentence: string };

interface Ended {
  readonly code: number | null;
  readonly output: string;
  readonly tookTooLong: boolean;
}

/** The simulator's last line when it has found a violation. */
const violation = /^violation: ([^:]+): (.*) \(seed (\d+)\)$/m;

/** JavaScript runtime errors, as opposed to assertions in the product or a checker. */
const thrown = /\b(?:Type|Reference|Syntax|Range)Error\b|ERR_MODULE_NOT_FOUND/;

/** The simulator's flags. */
export type Mode = readonly string[];

export function modeOf({ fleet, client, stored, users, with: workloads }: Mutant): Mode {
  if (fleet || client) return [fleet ? '--fleet' : '--client', ...(stored === undefined ? [] : [`--stored=${stored}`])];
  return [users ? '--users' : '--no-users', ...(workloads ? [`--with=${workloads.join()}`] : [])];
}

/** @param simulator the path returned by `Copy.bundleSimulator` */
export async function simulate(
  simulator: string,
  from: number,
  seeds: number,
  mode: Mode,
  limitMs: number,
): Promise<Verdict> {
  const args = [simulator, '--from', `${from}`, '--seeds', `${seeds}`, ...mode];
  const ended = await node(process.cwd(), args, limitMs);
  if (ended.code === 0) return { kind: 'survived' };
  const [, by, message, seed] = violation.exec(ended.output) ?? [];
  if (by === undefined || message === undefined) return { kind: 'broken', sentence: failureSummary(ended, limitMs) };
  if (thrown.test(message)) return { kind: 'broken', sentence: message };
  return { kind: 'found', by, sentence: message, seeds: Number(seed) - from + 1 };
}

/** Runs the unit tests that are expected to fail. */
export async function runTests(copy: Copy, test: string, limitMs: number): Promise<Verdict> {
  // With the default timeouts, a busy host could fail a test, which would count as detecting the mutant.
  copy.write('vitest.config.ts', 'export default { test: { testTimeout: 300_000, hookTimeout: 300_000 } };\n');
  const ended = await node(copy.directory, ['node_modules/vitest/vitest.mjs', 'run', test, '--reporter=json'], limitMs);
  if (ended.code === 0) return { kind: 'survived' };
  const failed = /"numFailedTests":(\d+)/.exec(ended.output)?.[1];
  if (!failed || failed === '0' || thrown.test(ended.output))
    return { kind: 'broken', sentence: failureSummary(ended, limitMs) };
  return { kind: 'found', by: test, sentence: `${failed} tests fail`, seeds: 0 };
}

/** Applies the mutant to a copy of the project and tries to detect it. */
export async function hunt(mutant: Mutant, from: number, limitMs: number): Promise<Verdict> {
  const copy = new Copy(mutant.unit ? ['src', 'test', 'proto', 'tsconfig.json'] : []);
  try {
    if (mutant.unit) {
      const clean = await runTests(copy, mutant.unit.test, limitMs);
      if (clean.kind !== 'survived') return { kind: 'broken', sentence: `UNMODIFIED CODE FAILS: ${clean.sentence}` };
      copy.plant(mutant);
      return await runTests(copy, mutant.unit.test, limitMs);
    }
    const verdict = await simulate(await copy.bundleSimulator(mutant), from, mutant.seeds, modeOf(mutant), limitMs);
    if (verdict.kind !== 'found' || !mutant.expect || mutant.expect.includes(verdict.by)) return verdict;
    const found = `seed ${from + verdict.seeds - 1} was found by ${verdict.by}, not by ${mutant.expect.join(' or ')}`;
    return { kind: 'broken', sentence: `${found}: ${verdict.sentence}` };
  } finally {
    copy.remove();
  }
}

function failureSummary({ code, output, tookTooLong }: Ended, limitMs: number): string {
  if (tookTooLong) return `timed out after ${Math.round(limitMs / 1000)} s`;
  const lines = output.trim().split('\n');
  const telling = lines.findLast((line) => thrown.test(line)) ?? lines.at(-1) ?? '';
  return `exit code ${code}: ${telling.trim()}`;
}

function node(cwd: string, args: readonly string[], limitMs: number): Promise<Ended> {
  return new Promise((resolve, reject) => {
    const child = spawn(process.execPath, args, { cwd, stdio: ['ignore', 'pipe', 'pipe'] });
    let output = '';
    let timedOut = false;
    const keep = (text: string): void => {
      output = (output + text).slice(-200_000);
    };
    child.stdout.setEncoding('utf8').on('data', keep);
    child.stderr.setEncoding('utf8').on('data', keep);
    const timer = setTimeout(() => {
      timedOut = true;
      child.kill('SIGKILL');
    }, limitMs);
    child.on('error', reject);
    child.on('close', (code) => {
      clearTimeout(timer);
      resolve({ code, output, tookTooLong: timedOut });
    });
  });
}
