/** Processes of a run, each ended by its own id, whatever happens. */
import { type ChildProcess, type SpawnOptions, spawn } from 'node:child_process';
import { once } from 'node:events';
import path from 'node:path';

/** Time for a process to stop before it is killed. */
const stopMs = 60_000;
const runMs = 900_000;

const running = new Set<ChildProcess>();

export interface Ran {
  /** Null: ended by a signal. */
  readonly code: number | null;
  readonly output: string;
  readonly errors: string;
}

export interface RunOptions {
  readonly cwd?: string;
  readonly env?: Readonly<Record<string, string>>;
  /** Standard input. */
  readonly input?: string;
}

export function launch(command: readonly string[], options: SpawnOptions): ChildProcess {
  const [program = '', ...args] = command;
  const child = spawn(program, args, options);
  running.add(child);
  child.once('exit', () => running.delete(child));
  child.once('error', () => running.delete(child));
  return child;
}

export function hasEnded({ exitCode, signalCode }: ChildProcess): boolean {
  return exitCode !== null || signalCode !== null;
}

/** Asks it to stop, and insists after a while. */
export async function stop(child: ChildProcess, signal: NodeJS.Signals = 'SIGTERM'): Promise<number | null> {
  if (hasEnded(child)) return child.exitCode;
  const ended = once(child, 'exit');
  child.kill(signal);
  const late = setTimeout(() => child.kill('SIGKILL'), stopMs);
  await ended;
  clearTimeout(late);
  return child.exitCode;
}

export async function killAll(): Promise<void> {
  await Promise.all([...running].map((child) => stop(child, 'SIGKILL')));
}

/** Runs a command to its end, which comes after a quarter of an hour at the latest. */
export function run(command: readonly string[], { cwd, env, input = '' }: RunOptions = {}): Promise<Ran> {
  const child = launch(command, { ...(cwd === undefined ? {} : { cwd }), env: { ...process.env, ...env } });
  const output = collect(child.stdout);
  const errors = collect(child.stderr);
  child.stdin?.on('error', () => {});
  child.stdin?.end(input);
  const late = setTimeout(() => child.kill('SIGKILL'), runMs);
  return new Promise((resolve, reject) => {
    child.once('error', (error) => {
      clearTimeout(late);
      reject(error);
    });
    child.once('close', (code) => {
      clearTimeout(late);
      resolve({ code, output: output(), errors: errors() });
    });
  });
}

/** Like run(), but returns standard output and throws unless the exit code is 0. */
export async function runOrThrow(command: readonly string[], options: RunOptions = {}): Promise<string> {
  const { code, output, errors } = await run(command, options);
  if (code === 0) return output;
  const end = code === null ? 'was killed or timed out' : `exited with code ${code}`;
  throw new Error(
    `${command.map((word) => path.basename(word)).join(' ')} ${end}: ${(errors || output).trim().slice(-600)}`,
  );
}

/** All that a stream gives, as text. */
export function collect(stream: NodeJS.ReadableStream | null): () => string {
  const chunks: Buffer[] = [];
  stream?.on('data', (chunk: Buffer) => chunks.push(chunk));
  return () => Buffer.concat(chunks).toString();
}
