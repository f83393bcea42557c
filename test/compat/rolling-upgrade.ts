/** The steps of a rolling upgrade or rollback, each as a check. */
import { type Checks, expectEqual } from './checks.js';
import type { MixedCluster } from './mixed-cluster.js';
import { retryIfStarved, slowStop } from './slow-host.js';
import type { Version } from './versions.js';

/** With these settings, a member that misses more than 1 MiB of the log receives a Raft snapshot. */
export const shortLog = { retention: { compaction: 'off', log: '1MiB' } };

export class RollingUpgrade {
  /** The members that were replaced. The others run the old version. */
  private readonly versions = new Map<string, Version>();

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
      await this.stop(name);
      if (leader !== undefined) await cluster.overflowLog(leader);
      cluster.start(name, version);
      this.versions.set(name, version);
      await cluster.ready(name);
      await cluster.caughtUp();
      return true;
    });
    // Abort, because every further step would only time out.
    if (!hasRecovered) throw new Error(`${name} did not recover: ${cluster.lastLogLines(name)}`);
  }

  /** A member whose shutdown has timed out is started again, and must then stop cleanly. */
  private stop(name: string): Promise<void> {
    const { cluster } = this;
    return retryIfStarved(`the stop of ${name}`, slowStop, async (attempt) => {
      if (attempt > 1) {
        cluster.start(name, this.versions.get(name) ?? 'old');
        await cluster.ready(name);
      }
      const code = await cluster.stop(name);
      expectEqual(code, 0, `${cluster.lastLogLines(name)}: exit code`);
    });
  }

  async lead(name: string, what: string): Promise<void> {
    await this.checks.check(what, () => this.cluster.transferLeadership(name));
  }
}
