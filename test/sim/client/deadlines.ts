/**
 * When the client must be served. The times come from docs/reference/client-behavior.md and from the link, and are not
 * read from the client's tuning.
 */
import { limits } from '../../../src/base/limits.js';
import { type Cluster, tickMs } from './cluster.js';
import type { Episode, Faults } from './faults.js';
import { trailingLimitMs } from './member.js';
import { hasFront, type Scenario } from './scenario.js';
import type { Ways } from './ways.js';

export const callTimeoutMs = 10_000;
/** A watch leaves a member after 6 s of silence, or 5 s without a leader, and a silent connection is dropped after 8 s. */
const silenceMs = 8_000;
/** A client that has been served for this long knows the members' addresses. */
const learnMs = 5_000;
/** A fault can leave dead connections behind, which the client finds only when it uses them. */
const aftermathMs = 15_000;
/** A member keeps at least 64 KiB in flight, and may exceed that by a frame or two. */
const inFlightBytes = 96 * 1024;

/** A call or keep-alive goes to another member after 2.5 s. A large request first gets the time to cross a thin link. */
function hedgeMs(sentBytes: number): number {
  return 2_500 + 2 * tickMs + Math.min(callTimeoutMs / 3, (1_000 * sentBytes) / limits.minLinkBytesPerSecond);
}

export class Deadlines {
  /** Since when a healthy member has been within reach of the running program. Infinity while none is. */
  reachableSince = 0;
  private hasLearned = false;
  private readonly scenario: Scenario;

  constructor(
    private readonly cluster: Cluster,
    private readonly ways: Ways,
    private readonly faults: Faults,
  ) {
    this.scenario = cluster.scenario;
  }

  update(): void {
    const { now, isPaused } = this.cluster.clock;
    const isReachable = !isPaused && this.ways.reachesHealthyMember(this.hasLearned);
    this.reachableSince = isReachable ? Math.min(this.reachableSince, now) : Number.POSITIVE_INFINITY;
    const startedAt = Math.min(...this.scenario.work.map(({ at }) => at));
    this.hasLearned ||= now - Math.max(this.stableSince, startedAt) > learnMs + this.recoveryMs(now) - this.callMs;
  }

  /** Since when a healthy member has been within reach, and no fault has started or ended. */
  get stableSince(): number {
    const changes = this.faults.episodes.map(({ startedAt, endedAt }) => endedAt ?? startedAt);
    return Math.max(this.reachableSince, ...changes);
  }

  /** The longest time of a call to a healthy member, even during a download: 2 s, and what the link adds. */
  get callMs(): number {
    const { link, commitMs, work } = this.scenario;
    const sizes = work.map((each) =>
      'bytes' in each ? each.bytes * (each.kind === 'bulk' ? (each.count ?? 1) : 1) : 0,
    );
    const bytes = sizes.reduce((sum, each) => sum + each, 0);
    const queuedMs = Math.max(2_000, 1_000 + this.transferMs(inFlightBytes));
    return queuedMs + 6 * link.rttMs + 2 * link.queueMs + 2 * commitMs + 2 * this.transferMs(bytes);
  }

  /** The time that all views need to load, or to catch up with all changes so far. */
  get loadMs(): number {
    const { work, link } = this.scenario;
    const views = work.flatMap((each) => (each.kind === 'documents' || each.kind === 'instances' ? each : []));
    const { now } = this.cluster.clock;
    const bytes = views.reduce((sum, view) => sum + (view.bytes + 100) * (view.count + now / view.everyMs), 0);
    return 2 * this.transferMs(bytes) + (bytes > inFlightBytes ? 10 + bytes / 500_000 : 0) * link.rttMs;
  }

  /** A member that gets all its messages late reports no age until it is 10 s behind, so the client may stay. */
  lagMs(since: number): number {
    const lags = this.faultsSince(since).map(({ fault }) => ('lagMs' in fault ? (fault.lagMs ?? 0) : 0));
    return Math.min(trailingLimitMs + silenceMs, Math.max(0, ...lags));
  }

  /** The same for calls, which leave a member that takes longer than the hedging delay. */
  slowCallMs(since: number, sentBytes: number): number {
    return this.callMs + Math.min(hedgeMs(sentBytes), this.lagMs(since));
  }

  /** The time in which the client leaves every member and connection that has failed. */
  recoveryMs(since: number): number {
    const faults = this.faultsSince(since).length;
    return this.callMs + faults * (silenceMs + (this.scenario.way.checkMs ?? 0));
  }

  /** The time in which one call or keep-alive is served. Hedging helps only if another address leads to another member. */
  failoverMs(since: number, sentBytes = 0): number {
    const faults = this.faultsSince(since);
    const canHedge = !hasFront(this.scenario.way) && faults.every(({ fault }) => 'member' in fault);
    return canHedge ? this.callMs + faults.length * hedgeMs(sentBytes) : this.recoveryMs(since);
  }

  private faultsSince(since: number): Episode[] {
    return this.faults.episodes.filter(({ endedAt }) => endedAt === undefined || endedAt > since - aftermathMs);
  }

  private transferMs(bytes: number): number {
    return (1_000 * bytes) / this.scenario.link.bytesPerSecond;
  }
}
