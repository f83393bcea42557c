/**
 * An era is one unbroken history of a cluster. A new cluster starts one. A restore, or accepted data loss, forks
 * another from an earlier state and abandons the writes that came after it.
 *
 * Stored formats and the API keep an older name for it, as in `timeline_id`.
 */

/** The name of the era's record, which is stored outside the key space. */
export const ERA_RECORD = 'timeline/';

/** Stored as JSON, so the field names are part of the storage format. */
export interface Era {
  /** Random. It is 0 until a leader has started the era. */
  readonly id: number;
  /** The leader's wall-clock time and Raft term at the start. */
  readonly startedAtMs: number;
  readonly term: number;
  /** The revisions that forks have skipped, oldest first. Abandoned eras may have used them. */
  readonly gaps: readonly RevisionGap[];
  /** The next version of each document and service setting that existed at the last fork is above this number. */
  readonly versionFloor: number;
  /** Identifies the latest restore. Members connect only if theirs are equal, because their other IDs may be. */
  readonly restoreId?: number | undefined;
  /** True from a restore until the first leader starts the new era. */
  readonly isRestored?: true | undefined;
  /** For the same time, the ID of the backup's era (see base/lineage.ts). */
  readonly parentId?: number | undefined;
  /** True in a copy that was restored for a drill. It opens no connection except between its members. */
  readonly isDrill?: true | undefined;
}

/** The leader's input for a new era: its random ID, and the wall-clock time in Unix milliseconds. */
export interface EraStart {
  readonly id: number;
  readonly atMs: number;
  readonly followsLoss: boolean;
}

/** The revisions between `after` and `before`, both exclusive. */
export interface RevisionGap {
  readonly after: number;
  readonly before: number;
  /** The version floor of the era that starts at `before`. Recorded from feature level `restoreInPlace` on. */
  readonly versionFloor?: number | undefined;
}

export const DRILL_MESSAGE = 'this cluster was restored with --drill, so it connects to nothing outside';

export const noEra: Era = { id: 0, startedAtMs: 0, term: 0, gaps: [], versionFloor: 0 };

/** The record that a restore writes. It must be the same on every host. */
export function restoredEra(backup: Era, restoreId: number, isDrill: boolean): Era {
  const { gaps, versionFloor } = backup;
  const parentId = backup.id || backup.parentId;
  return { ...noEra, gaps, versionFloor, restoreId, parentId, isRestored: true, isDrill: isDrill || undefined };
}

/** Returns true if a client can only have seen this revision in an abandoned era. */
export function isAbandonedRevision({ gaps }: Era, revision: number): boolean {
  return gaps.some(({ after, before }) => revision > after && revision < before);
}

/** Returns the revision at which the era forked, or 0 if it is the cluster's first. */
export function forkRevision({ gaps }: Era): number {
  return gaps.at(-1)?.before ?? 0;
}

/** Returns the version floor of the era in which a revision was written, or 0 in the cluster's first. */
export function versionFloorAt({ gaps, versionFloor }: Era, revision: number): number {
  const gap = gaps.findLast(({ before }) => before <= revision);
  return gap && gap === gaps.at(-1) ? versionFloor : (gap?.versionFloor ?? 0);
}
