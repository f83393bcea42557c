/** One member as a child process of `quorate up`. */

import { type ChildProcess, spawn } from 'node:child_process';
import { memberGcFlags, withHeap } from '../../base/memory.js';
import { packageFile } from '../../base/package.js';
import { platform } from '../../base/platform.js';
import { type ReadyResponse, readyQuery, stopRequest } from '../../member/parent-channel.js';
import { errorMessageOf } from './log-line.js';
import { Lines } from './prefix.js';

const main = packageFile('dist/cli/main.js');

export interface Exit {
  readonly name: string;
  /** Undefined if a signal ended the process. */
  readonly code: number | undefined;
  /** Describes the exit, such as "exit code 69" or "SIGKILL". */
  readonly how: string;
  /** The last error message that the member logged, if any. After a fatal error, this explains the exit. */
  readonly errorMessage: string | undefined;
}

export class MemberProcess {
  readonly exited: Promise<Exit>;
  private readonly child: ChildProcess;
  private running = true;
  private response: ReadyResponse | undefined;
  private isPending = false;
  private errorMessage: string | undefined;

  /**
   * Starts the member. The IPC channel makes the member stop if `up` dies. A separate process group keeps Ctrl-C from
   * reaching the member, so that `up` controls the shutdown order.
   */
  constructor(
    readonly name: string,
    settingsFile: string,
    /** The heap limit in bytes, unless a Node.js option already sets one. */
    heap: number,
    onLine: (line: string) => void,
  ) {
    this.child = spawn(
      process.execPath,
      [
        ...memberGcFlags,
        ...withHeap(nodeOptions(), heap, process.env.NODE_OPTIONS ?? ''),
        main,
        'member',
        '--name',
        name,
        '--settings',
        settingsFile,
      ],
      {
        stdio: ['ignore', 'pipe', 'pipe', 'ipc'],
        detached: true,
      },
    );
    this.child.on('message', (response: ReadyResponse) => {
      this.response = response;
      this.isPending = false;
    });
    const { stdout, stderr } = this.child;
    for (const stream of [stdout, stderr]) {
      const lines = new Lines((line) => {
        this.errorMessage = errorMessageOf(line) ?? this.errorMessage;
        onLine(line);
      });
      stream?.on('data', (bytes: Buffer) => lines.push(bytes));
      stream?.on('end', () => lines.end());
    }
    this.exited = new Promise((resolve) => {
      // "close" fires after the last output, so the error message is known by then.
      this.child.once('close', (code, signal) => resolve(this.onClose(code, signal)));
      this.child.once('error', (error) => {
        this.running = false;
        resolve({ name, code: undefined, how: 'not started', errorMessage: error.message });
      });
    });
  }

  /** Undefined if the process could not be spawned. */
  get pid(): number | undefined {
    return this.child.pid;
  }

  get alive(): boolean {
    return this.running;
  }

  /** Returns the member's latest readiness response, and requests a new one. */
  poll(): ReadyResponse | undefined {
    if (!this.child.connected) return undefined;
    // Ignore send errors. If the member has exited, the exit handler reports it.
    if (!this.isPending) this.child.send(readyQuery, () => {});
    this.isPending = true;
    return this.response;
  }

  signal(signal: 'SIGTERM' | 'SIGKILL'): void {
    if (!this.running) return;
    if (signal === 'SIGTERM' && !platform.hasSignals) this.child.send(stopRequest, () => {});
    else this.child.kill(signal);
  }

  private onClose(code: number | null, signal: NodeJS.Signals | null): Exit {
    this.running = false;
    return {
      name: this.name,
      code: code ?? undefined,
      how: signal ?? `exit code ${code}`,
      errorMessage: code === 0 ? undefined : this.errorMessage,
    };
  }
}

/** Returns the Node.js options of this process that members should inherit, such as --max-old-space-size. */
function nodeOptions(): string[] {
  return process.execArgv.filter((option) => !option.startsWith('--inspect'));
}
