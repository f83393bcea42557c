/** One member as a child process, for `quorate up` and for every test cluster. */

import { type ChildProcess, spawn } from 'node:child_process';
import { packageFile } from '../base/package.js';
import { missingAllocatorVariables } from '../base/system/allocator.js';
import { memberGcFlags, withHeap } from '../base/system/memory.js';
import { type ReadyResponse, readyQuery, stopRequest, supervisedVariable } from '../base/system/parent-channel.js';
import { platform } from '../base/system/platform.js';
import { errorMessageOf, Lines } from './output.js';

export interface ProcessOptions {
  /**
   * Adds an IPC channel, which answers `poll()` and makes the member stop if this process dies. A separate process
   * group keeps Ctrl-C from reaching the member, so that this process controls the shutdown order.
   */
  readonly supervised?: boolean;
  readonly cwd?: string;
  /** Added to this process's environment. */
  readonly env?: NodeJS.ProcessEnv;
  readonly onLine: (line: string) => void;
}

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
  readonly child: ChildProcess;
  private running = true;
  private response: ReadyResponse | undefined;
  private isPending = false;
  private errorMessage: string | undefined;

  constructor(
    readonly name: string,
    [program = '', ...args]: readonly string[],
    { supervised = false, cwd, env, onLine }: ProcessOptions,
  ) {
    this.child = spawn(program, args, {
      cwd,
      env: { ...process.env, ...env, ...(supervised && { [supervisedVariable]: '1', ...missingAllocatorVariables() }) },
      stdio: supervised ? ['ignore', 'pipe', 'pipe', 'ipc'] : ['ignore', 'pipe', 'pipe'],
      detached: supervised,
    });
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

  /** Makes `poll()` return undefined until the next response arrives. */
  discardResponse(): void {
    this.response = undefined;
  }

  signal(signal: NodeJS.Signals): void {
    if (!this.running) return;
    if (signal === 'SIGTERM' && !platform.hasSignals && this.child.connected) this.child.send(stopRequest, () => {});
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

/** @param heap the heap limit in bytes, unless a Node.js option already sets one */
export function memberCommandLine(
  name: string,
  settingsFile: string,
  heap: number,
  nodeOptions: readonly string[] = [],
): string[] {
  const node = [process.execPath, ...memberGcFlags, ...withHeap(nodeOptions, heap, process.env.NODE_OPTIONS ?? '')];
  return [...node, packageFile('dist/cli/main.js'), 'member', '--name', name, '--settings', settingsFile];
}
