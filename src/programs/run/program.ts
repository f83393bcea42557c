/** The child process of `quorate run`: starts it, forwards signals and reports its exit code. */

import type { ChildProcess, SpawnOptions, StdioOptions } from 'node:child_process';
import { constants } from 'node:os';
import { programInput } from '../../base/system/hangup.js';
import { forgetLeftover, noteLeftover } from '../../base/system/leftovers.js';
import { platform, signalChild, spawnProgram } from '../../base/system/platform.js';
import { ProcessTree } from '../../base/system/process-tree.js';
import { CommandError } from '../../terminal/exit-codes.js';

/** The shell's exit codes for a program that is not found or not executable. */
const notFound = 127;
const notExecutable = 126;

/** How long processes that serve no requests have to exit after SIGTERM before they are killed. */
export const killAfterMs = 10_000;

export class Program {
  /**
   * Resolves with the exit code, or 128 plus the signal number as in a shell. Rejects if the program cannot start.
   * Processes that it has started may still be running: see stop().
   */
  readonly exited: Promise<number>;
  private readonly child: ChildProcess;
  private readonly tree: ProcessTree;
  /** Resolves when the whole process tree has exited. */
  private readonly ended: Promise<void>;
  private hasExited = false;
  /** The termination signal that was sent to the program. */
  private terminationSignal: NodeJS.Signals | undefined;

  /**
   * Starts the program with this process's stdio. It runs in its own session, so that Ctrl-C reaches only `quorate
   * run`, which drains the instance first. Not on Windows, where a detached program would lose its console.
   * @param stopMs how long its processes may take to finish their requests after a termination signal
   * @param stopSignal is sent in place of SIGTERM and SIGINT
   */
  constructor(
    file: string,
    arguments_: readonly string[],
    environment: NodeJS.ProcessEnv,
    private readonly stopMs: number,
    private readonly stopSignal?: NodeJS.Signals,
  ) {
    const stdio: StdioOptions = [programInput(), 'inherit', 'inherit'];
    this.child = startProgram(file, arguments_, { stdio, detached: platform.hasSignals, env: environment });
    this.tree = new ProcessTree(this.child.pid);
    this.exited = new Promise((resolve, reject) => {
      this.child.once('error', (error: NodeJS.ErrnoException) => {
        this.hasExited = true;
        reject(cannotStart(file, error));
      });
      this.child.once('exit', (code, signal) => {
        this.hasExited = true;
        resolve(shellExitCode(code, signal));
      });
    });
    // A shell does not forward the termination signal to its children.
    this.ended = this.exited.then(
      () => this.tree.stop(this.terminationSignal ?? 'SIGTERM', this.terminationSignal ? stopMs : killAfterMs),
      () => {},
    );
  }

  get running(): boolean {
    return !this.hasExited;
  }

  /** Kills the program's process group if this process ends first, even by SIGKILL. Windows does that by itself. */
  killOnExit(): void {
    const { pid } = this.child;
    if (pid === undefined || !platform.hasSignals) return;
    noteLeftover(-pid);
    void this.ended.then(() => forgetLeftover(-pid));
  }

  signal(signal: NodeJS.Signals): void {
    if (!this.running) return;
    const isTermination = signal === 'SIGTERM' || signal === 'SIGINT';
    const sent = isTermination && platform.hasSignals ? (this.stopSignal ?? signal) : signal;
    if (isTermination) {
      this.terminationSignal = sent;
      this.tree.track();
    }
    signalChild(this.child, sent);
  }

  /** Sends the stop signal, and waits for the whole process tree. Kills whatever is still running after `graceMs`. */
  async stop(graceMs = this.stopMs): Promise<void> {
    this.signal('SIGTERM');
    const killing = setTimeout(() => this.tree.signal('SIGKILL'), graceMs);
    await this.ended;
    clearTimeout(killing);
  }
}

/** @throws CommandError if the program is rejected at once. Most failures are reported by the "error" event. */
export function startProgram(file: string, args: readonly string[], options: SpawnOptions): ChildProcess {
  try {
    return spawnProgram(file, args, options);
  } catch (error) {
    throw error instanceof Error ? cannotStart(file, error) : error;
  }
}

export function shellExitCode(code: number | null, signal: NodeJS.Signals | null): number {
  return code ?? 128 + (signal ? constants.signals[signal] : 0);
}

export function cannotStart(file: string, error: NodeJS.ErrnoException): CommandError {
  if (error.code === 'ENOENT') return new CommandError(`program not found: ${file}`, notFound);
  if (error.code === 'EACCES') return new CommandError(`${file} is not executable`, notExecutable);
  return new CommandError(`cannot run ${file}: ${error.message}`);
}
