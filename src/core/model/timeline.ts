/**
 * A timeline is one unbroken history of a cluster. A new cluster starts one. A restore, or accepted data loss, forks
 * another from an earlier state and abandons the writes that came after it.
 */

import { since } from '../../base/levels.js';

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
  /** The next version of each document and service setting that existed at the last fork is above this number. */
  readonly versionFloor: number;
  /** Identifies the latest restore. Members connect only if theirs are equal, because their other IDs may be. */
  readonly restoreId?: number | undefined;
  /** True from a restore until the first leader starts the new timeline. */
  readonly isRestored?: true | undefined;
  /** For the same time, the ID of the backup's timeline (see base/lineage.ts). */
  readonly parentId?: number | undefined;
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
  /** The version floor of the timeline that starts at `before`. Recorded from feature level `restoreInPlace` on. */
  readonly versionFloor?: number | undefined;
}

export const DRILL_MESSAGE = 'this cluster was restored with --drill, so it connects to nothing outside';

export const noTimeline: Timeline = { id: 0, startedAtMs: 0, term: 0, gaps: [], versionFloor: 0 };

/** The record that a restore writes. It must be the same on every host. */
export function restoredTimeline(backup: Timeline, restoreId: number, isDrill: boolean): Timeline {
  const { gaps, versionFloor } = backup;
  const parentId = backup.id || backup.parentId;
  return { ...noTimeline, gaps, versionFloor, restoreId, parentId, isRestored: true, isDrill: isDrill || undefined };
}

/** Returns true if a client can only have seen this revision on an abandoned timeline. */
export function isAbandonedRevision({ gaps }: Timeline, revision: number): boolean {
  return gaps.some(({ after, before }) => revision > after && revision < before);
}

/** Returns the revision at which the timeline forked, or 0 if it is the cluster's first. */
export function forkRevision({ gaps }: Timeline): number {
  return gaps.at(-1)?.before ?? 0;
}

/** Returns the version floor of the timeline on which a revision was written, or 0 on the cluster's first. */
export function versionFloorAt({ gaps, versionFloor }: Timeline, revision: number): number {
  const gap = gaps.findLast(({ before }) => before <= revision);
  return gap && gap === gaps.at(-1) ? versionFloor : (gap?.versionFloor ?? 0);
}

/**
 * Returns the number that a new version must exceed. Something that was created after the last fork counts from 1,
 * because programs rely on that.
 * @param writtenAt the revision of the previous version, or undefined if there is none
 */
export function floorOfNextVersion(timeline: Timeline, level: number, writtenAt: number | undefined): number {
  const isInherited = writtenAt !== undefined && writtenAt < forkRevision(timeline);
  return isInherited || level < since.restoreInPlace ? timeline.versionFloor : 0;
}
