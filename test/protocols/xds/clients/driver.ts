/**
 * Controls a driver: a small program that makes gRPC calls in one language. For each input line `ID TARGET TIMEOUT_MS
 * USER`, it starts a call with the header `x-user`. When the call ends, it prints `ID STATUS_CODE RESPONSE_OR_ERROR`.
 */
import assert from 'node:assert/strict';
import type { ChildProcess } from 'node:child_process';
import { createInterface } from 'node:readline';
import { collect, launch, stop } from '../../../compat/processes.js';

export interface Outcome {
  readonly code: number;
  /** The name of the instance that responded, or the error message. */
  readonly text: string;
}

/** The number of responses from each instance. Failed calls are counted under their error. */
export type Counts = Record<string, number>;

const concurrency = 8;

export class Driver {
  readonly log: () => string;
  private readonly child: ChildProcess;
  private readonly pending = new Map<number, (outcome: Outcome) => void>();
  private lastId = 0;
  private hasExited = false;

  constructor(command: readonly string[], env: NodeJS.ProcessEnv) {
    this.child = launch(command, { env: { ...process.env, ...env } });
    const { stdin, stdout, stderr } = this.child;
    assert(stdin && stdout);
    this.log = collect(stderr);
    // A driver that has crashed is reported through its pending calls.
    stdin.on('error', () => {});
    createInterface(stdout).on('line', (line) => {
      const [id, code, ...words] = line.split(' ');
      this.pending.get(Number(id))?.({ code: Number(code), text: words.join(' ') });
      this.pending.delete(Number(id));
    });
    this.child.on('close', () => {
      this.hasExited = true;
      for (const resolve of this.pending.values()) resolve({ code: -1, text: 'the driver exited' });
    });
  }

  /** Without a user, each call has a different one. */
  async call(name: string, { user = `u${this.lastId}`, timeoutMs = 30_000 } = {}): Promise<Outcome> {
    assert(!this.hasExited, `the driver exited: ${this.log()}`);
    const id = ++this.lastId;
    this.child.stdin?.write(`${id} xds:///${name} ${timeoutMs} ${user}\n`);
    return new Promise((resolve) => this.pending.set(id, resolve));
  }

  /** Makes this many calls, several at a time. */
  count(name: string, calls: number): Promise<Counts> {
    let left = calls;
    return this.callWhile(name, () => left-- > 0);
  }

  /** Calls without pause until `work` has finished. */
  async during(name: string, work: () => Promise<void>): Promise<Counts> {
    let isWorking = true;
    const [counts] = await Promise.all([
      this.callWhile(name, () => isWorking),
      work().finally(() => {
        isWorking = false;
      }),
    ]);
    return counts;
  }

  async stop(): Promise<void> {
    await stop(this.child);
  }

  private async callWhile(name: string, more: () => boolean): Promise<Counts> {
    const counts: Counts = {};
    const caller = async () => {
      while (more()) {
        const { code, text } = await this.call(name);
        const key = code === 0 ? text : `failed with ${code}: ${text}`;
        counts[key] = (counts[key] ?? 0) + 1;
      }
    };
    await Promise.all(Array.from({ length: concurrency }, caller));
    return counts;
  }
}
