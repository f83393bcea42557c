import type { Cluster, MemberReport } from '../../wire/http/cluster.js';

const counters = {
  writes: (report: MemberReport) => report.writes.total,
  refusedWrites: (report: MemberReport) => report.writes.refused,
  reads: (report: MemberReport) => report.reads.total,
  refusedReads: (report: MemberReport) => report.reads.refused,
  changes: (report: MemberReport) => report.changesSent,
};

export type Counter = keyof typeof counters;

export interface Sample {
  readonly atMs: number;
  /** Per-second rates, summed over all members. */
  readonly rates: Readonly<Partial<Record<Counter, number>>>;
  /** How fast each member is catching up, in log entries per second, by member ID. */
  readonly gains: ReadonlyMap<number, number>;
}

/** Computes rates between two cluster reports. Returns undefined if no member has reported in between. */
export function sampleOf(before: Cluster, after: Cluster): Sample | undefined {
  const spans = after.members.flatMap(({ id, behind, report: to }) => {
    const earlier = before.members.find((member) => member.id === id);
    const from = earlier?.report;
    // Skip a member that restarted, because its counters were reset.
    if (!from || !to || to.atMs <= from.atMs || to.startedAtMs !== from.startedAtMs) return [];
    return [{ id, from, to, gained: earlier.behind - behind, seconds: (to.atMs - from.atMs) / 1000 }];
  });
  if (spans.length === 0) return undefined;
  const rates = Object.entries(counters).map(([name, read]) => [
    name,
    spans.reduce((sum, { from, to, seconds }) => sum + (read(to) - read(from)) / seconds, 0),
  ]);
  const gains = new Map(spans.map(({ id, gained, seconds }) => [id, gained / seconds]));
  return { atMs: after.atMs, rates: Object.fromEntries(rates), gains };
}
