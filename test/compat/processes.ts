/** Tracks the child processes of a run, so that each can be stopped by its process ID. */
import { type ChildProcess, type SpawnOptions, spawn } from 'node:child_process';
import { once } from 'node:events';
import path from 'node:path';
import { stripVTControlCharacters } from 'node:util';
import { killOnExit } from '../../src/base/system/leftovers.js';
import { downloadVariables } from '../../tools/download-variables.mjs';

/** The grace period before a process is killed. */
const stopMs = 60_000;
const runMs = 900_000;

const packageManagers = new Set(['npm', 'go', 'mvn', 'pip', 'cargo']);

const running = new Set<ChildProcess>();

export interface Ran {
  /** Null if the process was killed by a signal. */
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
  killOnExit(child);
  return track(child);
}

/** Includes a process in `killAll()`. */
export function track(child: ChildProcess): ChildProcess {
  running.add(child);
  child.once('exit', () => running.delete(child));
  child.once('error', () => running.delete(child));
  return child;
}

export function hasEnded({ exitCode, signalCode }: ChildProcess): boolean {
  return exitCode !== null || signalCode !== null;
}

/** Signals a process to stop, and kills it after the grace period. */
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

/** Runs a command to completion, killing it after 15 minutes. Only a package manager gets the caller's proxy. */
export function run(command: readonly string[], { cwd, env, input = '' }: RunOptions = {}): Promise<Ran> {
  const [program = '', option, module = ''] = command;
  const downloads = packageManagers.has(option === '-m' ? module : path.basename(program));
  const variables = { ...process.env, ...(downloads && downloadVariables()), ...env };
  const child = launch(command, { ...(cwd === undefined ? {} : { cwd }), env: variables });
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
  // Maven reports errors on stdout, and writes only color codes to stderr.
  const reason = stripVTControlCharacters(errors).trim() || output.trim();
  throw new Error(`${command.map((word) => path.basename(word)).join(' ')} ${end}: ${reason.slice(-600)}`);
}

/** Collects a stream and returns a function that gives the text so far. */
export function collect(stream: NodeJS.ReadableStream | null): () => string {
  const chunks: Buffer[] = [];
  stream?.on('data', (chunk: Buffer) => chunks.push(chunk));
  return () => Buffer.concat(chunks).toString();
}
