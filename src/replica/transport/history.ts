/** The history that a member belongs to (base/history-id.ts), and the rules for comparing two of them. */
import { isOriginal } from '../../base/history-id.js';
import { lineageNumberOf } from '../../base/lineage.js';
import type { Era } from '../../core/model/era.js';
import { wasLossAccepted } from '../../core/raft/accepted-loss.js';
import type { Membership } from '../../core/raft/types.js';

/** Each field is 0 if the member does not have it. */
export interface ClusterHistory {
  /** Data from before version 0.9.0 or from a backup has no ID until a leader adds one. */
  readonly id: number;
  /** The lineage of the member's era, and the term in which that era started. They identify data that has no ID. */
  readonly lineage: number;
  readonly eraTerm: number;
  /** The term of the first log entry, while that is not committed. A later leader may still replace it. */
  readonly pendingTerm: number;
}

export function committedHistory({ historyId = 0 }: Membership, era: Era): ClusterHistory {
  return { id: historyId, lineage: lineageNumberOf(era.id || (era.parentId ?? 0)), eraTerm: era.term, pendingTerm: 0 };
}

export function pendingHistory({ historyId = 0 }: Membership, firstTerm: number): ClusterHistory {
  return { id: isOriginal(historyId) ? historyId : 0, lineage: 0, eraTerm: 0, pendingTerm: firstTerm };
}

export function isCommitted(history: ClusterHistory | undefined): history is ClusterHistory {
  return history?.pendingTerm === 0;
}

/** Returns true if one log cannot lead to both. */
function differ(a: ClusterHistory, b: ClusterHistory): boolean {
  if ((a.id !== 0 && b.id !== 0) || isOriginal(a.id) || isOriginal(b.id)) return a.id !== b.id;
  return lineagesDiffer(a, b);
}

/** This is the only comparison that holds across a restore, which starts a history with a new ID. */
export function lineagesDiffer(a: ClusterHistory | undefined, b: ClusterHistory | undefined): boolean {
  if (!a?.lineage || !b?.lineage || a.lineage === b.lineage) return false;
  // Before version 0.6.0, accepting a loss drew a new lineage, so one log can have several.
  return !wasLossAccepted(Math.min(a.eraTerm, b.eraTerm), Math.max(a.eraTerm, b.eraTerm));
}

/** Returns true if two members have the data of different clusters. */
export function areSeparateClusters(a: ClusterHistory | undefined, b: ClusterHistory | undefined): boolean {
  return isCommitted(a) && isCommitted(b) && differ(a, b);
}

/**
 * Returns true if two members may exchange Raft messages. Raft itself decides between uncommitted first entries, unless
 * they have the same term, in which one cluster cannot have had two leaders.
 */
export function mayExchange(a: ClusterHistory | undefined, b: ClusterHistory | undefined): boolean {
  if (!a || !b || !differ(a, b)) return true;
  return a.pendingTerm !== 0 && b.pendingTerm !== 0 && a.pendingTerm !== b.pendingTerm;
}

/** Returns true if a member may replace its state with a snapshot. A later state never lacks an ID or a lineage. */
export function mayInstall(own: ClusterHistory | undefined, snapshot: ClusterHistory): boolean {
  if (!isCommitted(own)) return true;
  if (own.id !== 0) return own.id === snapshot.id;
  return !differ(own, snapshot) && (own.lineage === 0 || snapshot.lineage !== 0);
}

/** Returns the form in which peers exchange it, which is empty for a member without a log. */
export function historyText(history: ClusterHistory | undefined): string {
  return history ? `${history.id},${history.lineage},${history.eraTerm},${history.pendingTerm}` : '';
}

export function parseHistory(text: unknown): ClusterHistory | undefined {
  const found = /^(\d{1,15}),(\d{1,15}),(\d{1,15}),(\d{1,15})(?:,|$)/.exec(String(text));
  if (!found) return undefined;
  const [id = 0, lineage = 0, eraTerm = 0, pendingTerm = 0] = found.slice(1).map(Number);
  return { id, lineage, eraTerm, pendingTerm };
}
