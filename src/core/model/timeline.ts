/**
 * A timeline is one unbroken history of a cluster. A new cluster starts one. A restore, or accepted data loss, forks
 * another from an earlier state and abandons the writes that came after it.
 */

/** The name of the timeline's record, which is stored outside the key space. */
export const TIMELINE_RECORD = 'timeline/';

/** Stored as JSON, so the field names are part of the storage format. */
export interface Timeline {
  /** Random. It is 0 until a leader has started the timeline. */
  readonly id: number;
  /** The leader's wall-clock time and Raft term at the start. */
  readonly startedAtMs: number;
  readonly term: number;
  /** The revisions that forks have skipped, oldest first. Abandoned timelines may have used them. */
  readonly gaps: readonly Gap[];
  /** New versions of documents and service settings are above this number. */
  readonly versionFloor: number;
  /** True from a restore until the first leader starts the new timeline. */
  readonly isRestored?: true | undefined;
  /** True in a copy that was restored for a drill. It opens no connection except between its members. */
  readonly isDrill?: true | undefined;
}

/** The leader's input for a new timeline: its random ID, and the wall-clock time in Unix milliseconds. */
export interface TimelineStart {
  readonly id: number;
  readonly atMs: number;
  readonly followsLoss: boolean;
}

/** The revisions between `after` and `before`, both exclusive. */
export interface Gap {
  readonly after: number;
  readonly before: number;
}

export const DRILL_MESSAGE = 'this cluster was restored with --drill, so it connects to nothing outside';

export const noTimeline: Timeline = { id: 0, startedAtMs: 0, term: 0, gaps: [], versionFloor: 0 };

/** The record that a restore writes. It is the same on every host, because it depends only on the backup. */
export function restoredTimeline({ gaps, versionFloor }: Timeline, isDrill: boolean): Timeline {
  return { ...noTimeline, gaps, versionFloor, isRestored: true, isDrill: isDrill || undefined };
}

/** Returns true if a client can only have seen this revision on an abandoned timeline. */
export function isAbandonedRevision({ gaps }: Timeline, revision: number): boolean {
  return gaps.some(({ after, before }) => revision > after && revision < before);
}

/** Returns the revision at which the timeline forked, or 0 if it is the cluster's first. */
export function forkRevision({ gaps }: Timeline): number {
  return gaps.at(-1)?.before ?? 0;
}
