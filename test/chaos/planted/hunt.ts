/**
 * Applies each planted bug to a copy of the project and runs one minute of chaos, and four more if the bug survives.
 * Prints the violation found, and fails if there is none.
 */
import { spawn } from 'node:child_process';
import { mkdirSync } from 'node:fs';
import path from 'node:path';
import { Copy } from '../../sim/mutants/plant.js';
import { bugs, type PlantedBug } from './bugs.js';

/** A run that takes longer is considered stuck. */
const limitMs = 10 * 60_000;

interface Ended {
  readonly code: number | null;
  readonly output: string;
}

/** Returns true if every bug was detected. */
export async function huntAll(only: readonly string[] = bugs.map(({ name }) => name)): Promise<boolean> {
  const unknown = only.find((wanted) => !bugs.some(({ name }) => name === wanted));
  if (unknown !== undefined) throw new Error(`unknown planted bug ${unknown}`);
  const chosen = bugs.filter(({ name }) => only.includes(name));
  const width = Math.max(...bugs.map(({ name }) => name.length)) + 2;
  let found = 0;
  const copy = new Copy(['src', 'test', 'proto', 'tools', 'dist', 'tsconfig.json']);
  try {
    for (const bug of chosen) {
      const started = performance.now();
      const { isFound, sentence } = await hunt(copy, bug);
      const seconds = ((performance.now() - started) / 1_000).toFixed(0).padStart(5);
      console.log(`${bug.name.padEnd(width)}${seconds} s   ${sentence}`);
      if (isFound) found++;
    }
  } finally {
    remove(copy);
  }
  console.log(`${found} of ${chosen.length} planted bugs found`);
  return found === chosen.length;
}

interface Verdict {
  readonly isFound: boolean;
  readonly sentence: string;
}

/** Runs the chaos test on one planted bug and returns the first expected violation. */
async function hunt(copy: Copy, bug: PlantedBug): Promise<Verdict> {
  const revert = copy.plant(bug);
  try {
    // Members run from the bundle.
    const built = await node(copy, ['tools/bundle.mjs']);
    if (built.code !== 0) return { isFound: false, sentence: `DOES NOT COMPILE: ${built.output}` };
    const chaos = (minutes: number) =>
      node(copy, ['--import', 'tsx', 'test/chaos/main.ts', '--minutes', `${minutes}`, '--seed', `${bug.seed}`]);
    const first = await chaos(1);
    // A busy host gets through only a few faults in a minute.
    const { code, output } = first.code === 0 ? await chaos(4) : first;
    const violations: string[] = output.match(/(?<=VIOLATION ).*/g) ?? [];
    const expected = violations.find((violation) => bug.expect.test(violation));
    if (expected !== undefined) return { isFound: true, sentence: expected };
    if (violations.length > 0) return { isFound: false, sentence: `ONLY OTHER VIOLATIONS: ${violations.join('\n')}` };
    return { isFound: false, sentence: code === 0 ? 'SURVIVED' : `DOES NOT RUN: ${output.slice(-2_000)}` };
  } finally {
    revert();
  }
}

/** Removal can fail, because a killed run leaves its full-disk file system mounted. */
function remove(copy: Copy): void {
  try {
    copy.remove();
  } catch (error) {
    console.log(`could not remove ${copy.directory}: ${String(error)}`);
  }
}

function node(copy: Copy, args: readonly string[]): Promise<Ended> {
  // Keep saved histories inside the copy, so that they are removed with it.
  const temporary = path.join(copy.directory, 'tmp');
  mkdirSync(temporary, { recursive: true });
  return new Promise((resolve, reject) => {
    const child = spawn(process.execPath, args, {
      cwd: copy.directory,
      env: { ...process.env, TMPDIR: temporary },
      stdio: ['ignore', 'pipe', 'pipe'],
      timeout: limitMs,
    });
    let output = '';
    for (const stream of [child.stdout, child.stderr])
      stream.setEncoding('utf8').on('data', (text: string) => {
        output += text;
      });
    child.on('error', reject);
    child.on('close', (code) => resolve({ code, output }));
  });
}
