/** Manages the example's child processes, which are stopped on exit, including after a failed start. */
import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { createInterface } from 'node:readline';

export interface Program {
  readonly pid: number;
  /** The lines that the program printed until it was ready. */
  readonly said: readonly string[];
}

export class Programs {
  private readonly running = new Set<ChildProcess>();
  private ending = false;

  /** @param warn receives the programs' standard error lines and reports of failed programs */
  constructor(private readonly warn: (line: string) => void) {}

  /** Resolves when the program prints a line that matches `ready`. */
  start(
    name: string,
    [command, ...args]: readonly [string, ...string[]],
    ready: RegExp,
    environment: NodeJS.ProcessEnv = {},
  ): Promise<Program> {
    return new Promise((resolve, reject) => {
      const child = this.spawn(name, command, args, environment);
      const output: string[] = [];
      const onLine = (line: string) => {
        output.push(line);
        if (!ready.test(line)) return;
        lines.off('line', onLine);
        resolve({ pid: child.pid ?? 0, said: output });
      };
      const lines = createInterface(child.stdout).on('line', onLine);
      child.once('error', reject);
      child.once('close', () => reject(new Error(`${name} did not start`)));
    });
  }

  /** Resolves when the program exits successfully. */
  async run(
    name: string,
    [command, ...args]: readonly [string, ...string[]],
    environment: NodeJS.ProcessEnv = {},
  ): Promise<void> {
    const child = this.spawn(name, command, args, environment);
    child.stdout.resume();
    const [code] = await once(child, 'close');
    if (code !== 0) throw new Error(`${name} failed`);
  }

  /** Stops all programs and prevents new ones from starting. */
  async stop(): Promise<void> {
    this.ending = true;
    await Promise.all(
      [...this.running].map(async (child) => {
        const closed = once(child, 'close');
        endGroup(child);
        await closed;
      }),
    );
  }

  private spawn(name: string, command: string, args: readonly string[], environment: NodeJS.ProcessEnv) {
    if (this.ending) throw new Error(`cannot start ${name} during shutdown`);
    const child = spawn(command, args, {
      stdio: ['ignore', 'pipe', 'pipe'],
      env: { ...process.env, ...environment },
      // Use a separate process group. A terminal sends Ctrl-C to its whole group, and a second signal would force the
      // cluster to stop.
      detached: true,
    });
    if (child.pid !== undefined) this.running.add(child);
    child.once('close', (code, signal) => {
      this.running.delete(child);
      if (!this.ending && code !== 0) this.warn(`${name} has exited (${signal ?? `exit code ${code}`})`);
    });
    createInterface(child.stderr).on('line', (line) => this.warn(`${name}: ${line}`));
    return child;
  }
}

/** Terminates a program's process group, which includes child processes such as those of pip. */
function endGroup({ pid }: ChildProcess): void {
  try {
    if (pid !== undefined) process.kill(-pid, 'SIGTERM');
  } catch {
    // The process has already exited.
  }
}
