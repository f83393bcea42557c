/** One process of `quorate kubernetes sync`, which keeps its port across restarts like a container. */
import { readFileSync } from 'node:fs';
import { present } from '../../src/base/assert.js';
import { packageFile } from '../../src/base/package.js';
import type { TestCluster } from '../support/cluster.js';
import { type RunningCommand, startWith } from '../support/command.js';
import { httpGet } from '../support/http-get.js';

const template = readFileSync(packageFile('deploy/helm/quorate/templates/sync.yaml'), 'utf8');
const nodeOptions = present(/command: \[node, (.+), \S+\]/.exec(template)?.[1], 'the chart starts node').split(', ');

export class Replica {
  private readonly runs: RunningCommand[] = [];

  constructor(
    private readonly cluster: TestCluster,
    private readonly flags: readonly string[],
    private readonly port: number,
  ) {}

  get pid(): number {
    return present(this.runs.at(-1), 'the replica has started').pid;
  }

  /** The log of all its runs. */
  get log(): string {
    return this.runs.map(({ output, errors }) => output + errors).join('');
  }

  start(): void {
    this.runs.push(
      startWith(nodeOptions, this.cluster, 'kubernetes', 'sync', ...this.flags, `--listen=127.0.0.1:${this.port}`),
    );
  }

  /** Returns the exit code. */
  async stop(signal: NodeJS.Signals): Promise<number | null | undefined> {
    const run = this.runs.at(-1);
    run?.signal(signal);
    return (await run?.ended())?.code;
  }

  async isReady(): Promise<boolean> {
    return (await this.get('/readyz')) !== undefined;
  }

  async isActive(): Promise<boolean> {
    return /^quorate_sync_active 1$/m.test((await this.get('/metrics')) ?? '');
  }

  private get(path: string): Promise<string | undefined> {
    return httpGet(`http://127.0.0.1:${this.port}${path}`).catch(() => undefined);
  }
}
