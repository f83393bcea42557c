/** Runs `quorate up` as a child process. */
import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { fileURLToPath } from 'node:url';
import { killOnExit } from '../../../src/base/system/leftovers.js';
import { until } from '../../support/until.js';

const main = fileURLToPath(new URL('../../../dist/cli/main.js', import.meta.url));

export class UpProcess {
  stdout = '';
  stderr = '';
  private readonly child: ChildProcess;

  constructor(settings: string) {
    this.child = spawn(process.execPath, [main, 'up', '--settings', settings], { stdio: ['ignore', 'pipe', 'pipe'] });
    killOnExit(this.child);
    this.child.stdout?.on('data', (bytes: Buffer) => {
      this.stdout += bytes.toString();
    });
    this.child.stderr?.on('data', (bytes: Buffer) => {
      this.stderr += bytes.toString();
    });
  }

  /** Waits for the ready line. */
  async ready(): Promise<{ leader: string; endpoints: string[] }> {
    const line = await until('the cluster is ready', () => {
      if (this.ended) throw new Error(`up exited with ${this.child.exitCode}:\n${this.stdout}${this.stderr}`);
      return /^ready: leader (\S+), endpoints (\S+)$/m.exec(this.stdout) ?? undefined;
    });
    return { leader: line[1] ?? '', endpoints: (line[2] ?? '').split(',') };
  }

  /** The members' pids, in the order of the settings file. */
  get members(): Map<string, number> {
    const started = this.stdout.matchAll(/^(\S+) +\| started as process (\d+)$/gm);
    return new Map([...started].map(([, name = '', id]) => [name, Number(id)]));
  }

  /** Waits for the process to exit and returns its exit code. */
  async exitCode(): Promise<number | null> {
    if (!this.ended) await once(this.child, 'close');
    return this.child.exitCode;
  }

  /** Sends a signal and waits for the process to exit. */
  async signal(signal: NodeJS.Signals): Promise<number | null> {
    if (!this.ended) this.child.kill(signal);
    return this.exitCode();
  }

  /** Kills the process and its members during test cleanup. */
  async stop(): Promise<void> {
    for (const id of this.members.values()) if (alive(id)) process.kill(id, 'SIGKILL');
    await this.signal('SIGKILL');
  }

  private get ended(): boolean {
    return this.child.exitCode !== null || this.child.signalCode !== null;
  }
}

/** Whether a process with this pid exists. */
export function alive(id: number): boolean {
  try {
    process.kill(id, 0);
    return true;
  } catch {
    return false;
  }
}
