/** External programs started by tests. They are stopped by pid even if the test fails. */
import { type ChildProcess, type SpawnOptions, spawn } from 'node:child_process';
import { once } from 'node:events';
import type { TestContext } from 'vitest';

/** How long a program may take to exit after SIGTERM. */
const killTimeoutMs = 30_000;

export class Programs {
  private readonly started: ChildProcess[] = [];
  /** The combined output of all programs. */
  output = '';

  /** Starts a program that stays in the foreground. */
  start(name: string, args: readonly string[], options: SpawnOptions = {}): ChildProcess {
    const program = spawn(name, args, { ...options, stdio: ['ignore', 'pipe', 'pipe'] });
    for (const stream of [program.stdout, program.stderr])
      stream?.on('data', (chunk: Buffer) => {
        this.output += chunk.toString();
      });
    this.started.push(program);
    return program;
  }

  /** Prints the programs' output if the test failed. */
  report({ task }: Pick<TestContext, 'task'>): void {
    if (task.result?.state === 'fail') console.error(this.output);
  }

  /** Stops a program with SIGTERM, and with SIGKILL if it does not exit in time. */
  async end(program: ChildProcess): Promise<void> {
    if (program.exitCode !== null || program.signalCode !== null || program.pid === undefined) return;
    const ended = once(program, 'exit');
    program.kill('SIGTERM');
    const force = setTimeout(() => program.kill('SIGKILL'), killTimeoutMs);
    await ended;
    clearTimeout(force);
  }

  async endAll(): Promise<void> {
    await Promise.all(this.started.map((program) => this.end(program)));
  }
}
