/** Runs the `quorate` CLI as a child process. */
import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { fileURLToPath } from 'node:url';
import type { TestCluster } from './cluster.js';

const main = fileURLToPath(new URL('../../dist/bin/quorate.cjs', import.meta.url));

export interface CommandResult {
  /** Null if the process was terminated by a signal. */
  readonly code: number | null;
  readonly output: string;
  readonly errors: string;
}

/** A CLI process that is still running. */
export class RunningCommand {
  output = '';
  errors = '';
  private readonly closed: Promise<unknown>;

  constructor(private readonly child: ChildProcess) {
    child.stdout?.on('data', (chunk: Buffer) => {
      this.output += chunk.toString();
    });
    child.stderr?.on('data', (chunk: Buffer) => {
      this.errors += chunk.toString();
    });
    this.closed = once(child, 'close');
  }

  get pid(): number {
    return this.child.pid ?? 0;
  }

  signal(signal: NodeJS.Signals): void {
    this.child.kill(signal);
  }

  async ended(): Promise<CommandResult> {
    await this.closed;
    return { code: this.child.exitCode, output: this.output, errors: this.errors };
  }
}

/** Starts the CLI in the cluster's directory, with the cluster's members as endpoints. */
export function start(cluster: TestCluster, ...line: string[]): RunningCommand {
  return startWith([], cluster, ...line);
}

export function startWith(
  nodeOptions: readonly string[],
  { directory, endpoints }: Pick<TestCluster, 'directory' | 'endpoints'>,
  ...line: string[]
): RunningCommand {
  const child = spawn(process.execPath, [...nodeOptions, main, ...line], {
    cwd: directory,
    env: { ...process.env, CACHE_DIRECTORY: directory, QUORATE_ENDPOINTS: endpoints.join(',') },
    stdio: ['ignore', 'pipe', 'pipe'],
  });
  return new RunningCommand(child);
}

/** Runs the CLI against the cluster and waits for it to exit. */
export function quorate(cluster: TestCluster, ...line: string[]): Promise<CommandResult> {
  return start(cluster, ...line).ended();
}
