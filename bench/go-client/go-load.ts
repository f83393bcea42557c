/** Runs the Go program that calls a cluster with etcd's official client (test/protocols/etcd/judge/load). */
import { type ChildProcessByStdio, spawn } from 'node:child_process';
import { createInterface } from 'node:readline';
import type { Readable, Writable } from 'node:stream';

export interface Job {
  /** The name of an operation in bench/rows/calls.ts. */
  readonly operation: string;
  readonly callers: number;
  readonly ms: number;
  /** The deadline of each call, or 0 for none. */
  readonly timeoutMs: number;
}

export interface JobResult {
  readonly calls: number;
  readonly writes: number;
  readonly seconds: number;
  readonly medianMs: number;
  readonly failure?: string;
}

export class GoLoad {
  private readonly child: ChildProcessByStdio<Writable, Readable, null>;
  private readonly lines: AsyncIterator<string>;

  /** @param addresses one for each connection */
  constructor(program: string, addresses: readonly string[]) {
    this.child = spawn(program, addresses, { stdio: ['pipe', 'pipe', 'inherit'] });
    this.lines = createInterface({ input: this.child.stdout })[Symbol.asyncIterator]();
  }

  get pid(): number {
    return this.child.pid ?? Number.NaN;
  }

  /** Resolves when every call of the job has completed. */
  async run(job: Job): Promise<JobResult> {
    this.child.stdin.write(`${JSON.stringify(job)}\n`);
    const line = await this.lines.next();
    if (line.done) throw new Error('the Go client exited; its output above says why');
    return JSON.parse(line.value) as JobResult;
  }

  stop(): void {
    this.child.kill('SIGKILL');
  }
}
