/** A three-member cluster on free ports, run by an installed `quorate` command. */
import { temporaryDirectory } from '../../src/testing/cleanup.js';
import { membersOnFreePorts, writeSettingsFile } from '../../src/testing/layout.js';
import { MemberProcesses } from '../../src/testing/member-processes.js';
import { runOrThrow } from '../compat/processes.js';
import { until } from '../support/until.js';

export class InstalledCluster {
  private processes = new MemberProcesses();

  private constructor(
    private readonly command: string,
    private readonly directory: string,
    readonly endpoints: string,
  ) {}

  /** @param parent the directory in which to create the cluster's own */
  static async create(command: string, parent: string): Promise<InstalledCluster> {
    const directory = temporaryDirectory('cluster-', parent);
    const members = await membersOnFreePorts();
    writeSettingsFile(directory, 'installed', members);
    return new InstalledCluster(command, directory, members.map(({ client }) => client).join(','));
  }

  async start(): Promise<void> {
    // Discards the ready line of an earlier run.
    this.processes = new MemberProcesses();
    const up = this.processes.start('up', [this.command, 'up'], { cwd: this.directory });
    await until('the cluster is ready', () => {
      if (!up.alive) throw new Error(`quorate up exited:\n${this.processes.output()}`);
      return /^ready: /m.test(this.processes.output());
    });
  }

  /** Runs the CLI against this cluster and returns its output. */
  quorate(...args: string[]): Promise<string> {
    return runOrThrow([this.command, ...args], { cwd: this.directory });
  }

  async stop(): Promise<void> {
    await this.processes.stop('up', 'SIGTERM');
  }
}
