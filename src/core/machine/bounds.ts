import { limits } from '../../base/limits.js';

/**
 * The limits that decide what the machine does. All members must have the same, so another number counts from a level on (base/levels.ts), and what it was
 * before stands in `boundsAt`.
 */
export interface Bounds {
  readonly expiriesPerEntry: number;
  readonly instancesPerRevision: number;
  readonly scrubsPerEntry: number;
  readonly keptVersions: number;
  readonly requestRetentionMs: number;
  readonly requestsKept: number;
  readonly requestResultBytes: number;
  readonly requestsForgottenPerEntry: number;
  readonly bulkPackets: number;
  readonly bulkStreamsKept: number;
  readonly bulkResultBytes: number;
}

/** Those of a cluster of this level. */
export type BoundsAt = (level: number) => Bounds;

const first: Bounds = {
  expiriesPerEntry: limits.expiriesPerEntry,
  instancesPerRevision: limits.instancesPerRevision,
  scrubsPerEntry: limits.scrubsPerEntry,
  keptVersions: limits.keptVersions,
  requestRetentionMs: limits.requestRetentionMs,
  requestsKept: limits.requestsKept,
  requestResultBytes: limits.requestResultBytes,
  requestsForgottenPerEntry: limits.requestsForgottenPerEntry,
  bulkPackets: limits.bulkPackets,
  bulkStreamsKept: limits.bulkStreamsKept,
  bulkResultBytes: limits.bulkResultBytes,
};

export const boundsAt: BoundsAt = () => first;

// The same for all levels so far, like the defaults in src/core/model/service-settings.ts and src/core/model/instance-status.ts.

/** How long the mark of an instance is kept that is gone. */
export const MARK_KEPT_MS = 86_400_000;
/** An instance remembers so many older registrations; who is older still may take it over again. */
export const MOST_FORMER_LEASES = 16;

/** So many bad judgements in a row take a release back. */
export const BAD_JUDGEMENTS = 2;
/** Of the time between two judgements at most this counts: nobody has looked during the rest. */
export const JUDGED_GAP_MS = 10_000;
/** A release whose guard has been unsure for so long waits for a person. */
export const UNSURE_MS = 900_000;
/** How long a container znode outlasts its last child. Curator's recipes race with a much shorter time. */
export const EMPTY_CONTAINER_MS = 60_000;
