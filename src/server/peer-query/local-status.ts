import { Histogram } from '../../base/collections/histogram.js';
import { isStarved } from '../../base/cpu-shortage.js';
import type { MemberId } from '../../base/ids.js';
import { KNOWN_LEVEL } from '../../base/levels.js';
import type { Member } from '../call/access.js';
import type { Calls } from '../call/calls.js';
import { seenCredentials } from '../conditions/credential-facts.js';
import { localPollersTag, localSubscribersTag } from './local-subscribers.js';
import type { PeerQueryResults } from './queries.js';

/** The fsync latency is computed over the last one to two windows of this length. */
const syncWindowMs = 30_000;

/** Builds this member's status report. */
export class LocalStatus {
  /** The fsync histogram buckets at the start of the current window and of the previous one. */
  private window = { atMs: 0, begin: [] as readonly number[], before: [] as readonly number[] };
  private syncMs: number | undefined;

  constructor(private readonly calls: Calls) {}

  async read(): Promise<PeerQueryResults['status']> {
    const { replica } = this.calls;
    const report = this.report(await replica.diskBytes());
    return {
      report,
      alarms: localAlarms(replica),
      credentials: seenCredentials(this.calls),
      subscribersTags: {
        services: localSubscribersTag(replica, 'services'),
        documents: `${localSubscribersTag(replica, 'documents')} ${localPollersTag(this.calls.pollers)}`,
      },
    };
  }

  private report(diskBytes: number): PeerQueryResults['status']['report'] {
    const { replica, version, reads } = this.calls;
    const { machine, hub } = replica;
    const { role, term, commitIndex, lag } = replica.status();
    const { keys, leases } = machine.status();
    const { writesApplied, shedCalls, stages, recentSyncMs, cpu } = replica.load();
    const { reads: refusedReads, ...refusedWrites } = shedCalls;
    return {
      role: role === 'preCandidate' ? 'candidate' : role,
      term,
      commitIndex,
      revision: machine.revision,
      ...localHealth(this.calls),
      ...(lag?.missesCommits && { lagging: true }),
      version,
      startedAtMs: Math.round(performance.timeOrigin),
      leadsSinceMs: replica.leadsSinceMs,
      diskBytes,
      diskFreeBytes: replica.disk?.freeBytes,
      memoryBytes: process.memoryUsage.rss(),
      syncMs: this.syncP99Ms(stages.sync.bucketCounts),
      recentSyncMs,
      ...(cpu && isStarved(cpu) && { cpuStarved: true }),
      keys,
      leases,
      watchers: hub.size,
      writes: { total: writesApplied, refused: Object.values(refusedWrites).reduce((a, b) => a + b, 0) },
      reads: { total: reads, refused: refusedReads },
      changesSent: hub.sent,
    };
  }

  /** Returns the recent p99 fsync latency, or the last known value if there were no recent fsyncs. */
  private syncP99Ms(buckets: readonly number[]): number | undefined {
    const atMs = performance.now();
    if (atMs - this.window.atMs > syncWindowMs) this.window = { atMs, begin: buckets, before: this.window.begin };
    let total = 0;
    const upTo = buckets.map((count, at) => {
      total += count - (this.window.before[at] ?? 0);
      return total;
    });
    const { boundsMs } = Histogram;
    if (total > 0) this.syncMs = boundsMs[upTo.findIndex((count) => count >= total * 0.99)] ?? boundsMs.at(-1);
    return this.syncMs;
  }
}

/** Returns the part of this member's report from which conditions are found. */
export function localHealth({ replica, tls, isUnprotected }: Calls) {
  const { appliedIndex, recovering } = replica.status();
  const expiry = tls?.credentials.expiresAt;
  return {
    appliedIndex,
    recovering,
    ...(replica.hasSteppedAside() && { steppedAside: true }),
    ...(replica.hasStalledDisk() && { diskStalled: true }),
    ...(isUnprotected && { unprotected: true }),
    knownLevel: KNOWN_LEVEL,
    dataBytes: replica.space.usedBytes,
    ...(expiry && { certificateEndMs: expiry.member, caEndMs: expiry.ca }),
  };
}

/** Returns the alarms that this member knows of. */
export function localAlarms(replica: Member): PeerQueryResults['alarms'] {
  return replica.alarms.map(({ kind, member, since, message }) => ({
    kind,
    member: memberName(replica, member),
    sinceMs: since,
    message,
  }));
}

/** Returns an empty string for an unknown member. */
export function memberName(replica: Member, id: MemberId | undefined): string {
  return replica.members.find((member) => member.id === id)?.name ?? '';
}
