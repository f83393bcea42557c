/** A three-member cluster on free ports, run by an installed `quorate` command. */
import type { ChildProcess } from 'node:child_process';
import { mkdtempSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { collect, hasEnded, launch, runOrThrow, stop } from '../compat/processes.js';
import { freePorts } from '../support/ports.js';
import { until } from '../support/until.js';

export class InstalledCluster {
  private up: ChildProcess | undefined;

  private constructor(
    private readonly command: string,
    private readonly directory: string,
    readonly endpoints: string,
  ) {}

  /** @param parent the directory in which to create the cluster's own */
  static async create(command: string, parent: string): Promise<InstalledCluster> {
    const directory = mkdtempSync(path.join(parent, 'cluster-'));
    const addresses = (await freePorts(6)).map((port) => `127.0.0.1:${port}`);
    const members = [0, 1, 2].map((at) => ({ name: `n${at + 1}`, client: addresses[at], peer: addresses[at + 3] }));
    writeFileSync(path.join(directory, 'cluster.yml'), JSON.stringify({ cluster: 'installed', members }));
    return new InstalledCluster(command, directory, addresses.slice(0, 3).join(','));
  }

  async start(): Promise<void> {
    const up = launch([this.command, 'up'], { cwd: this.directory });
    this.up = up;
    const [output, errors] = [collect(up.stdout), collect(up.stderr)];
    await until('the cluster is ready', () => {
      if (hasEnded(up)) throw new Error(`quorate up exited:\n${output()}${errors()}`);
      return /^ready: /m.test(output());
    });
  }

  /** Runs the CLI against this cluster and returns its output. */
  quorate(...args: string[]): Promise<string> {
    return runOrThrow([this.command, ...args], { cwd: this.directory });
  }

  async stop(): Promise<void> {
    if (this.up) await stop(this.up);
  }
}
