/** The steps of a rolling upgrade or rollback, each as a check. */
import { type Checks, expectEqual } from './checks.js';
import type { MixedCluster } from './mixed-cluster.js';
import type { Version } from './versions.js';

/** With these settings, a member that misses more than 1 MiB of the log receives a Raft snapshot. */
export const shortLog = { retention: { compaction: 'off', log: '1MiB' } };

export class RollingUpgrade {
  constructor(
    private readonly cluster: MixedCluster,
    private readonly checks: Checks,
  ) {}

  /**
   * Restarts a member with another version on the same data.
   * @param leader if given, receives more writes than the log retains while the member is down
   */
  async replace(name: string, version: Version, leader?: string): Promise<void> {
    const { cluster, checks } = this;
    const hasRecovered = await checks.check(`${name} restarts with the ${version} version and catches up`, async () => {
      const code = await cluster.stop(name);
      expectEqual(code, 0, `${cluster.lastLogLines(name)}: exit code`);
      if (leader !== undefined) await cluster.overflowLog(leader);
      cluster.start(name, version);
      await cluster.ready(name);
      await cluster.caughtUp();
      return true;
    });
    // Abort, because every further step would only time out.
    if (!hasRecovered) throw new Error(`${name} did not recover: ${cluster.lastLogLines(name)}`);
  }

  async lead(name: string, what: string): Promise<void> {
    await this.checks.check(what, () => this.cluster.transferLeadership(name));
  }
}
