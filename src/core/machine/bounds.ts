import { limits } from '../../base/limits.js';

/**
 * Limits that affect the result of applying an entry. All members must use the same values, so changing one requires a
 * new feature level (base/levels.ts), and `boundsAt` must keep the old value for lower levels.
 */
export interface Bounds {
  readonly expiriesPerEntry: number;
  readonly instancesPerRevision: number;
  readonly scrubsPerEntry: number;
  readonly keptVersions: number;
  readonly requestRetentionMs: number;
  readonly requestsKept: number;
  readonly requestResultBytes: number;
  readonly requestsEvictedPerEntry: number;
  readonly bulkPackets: number;
  readonly bulkStreamsKept: number;
  readonly bulkResultBytes: number;
  readonly webhooks: number;
  readonly webhookBacklogEvents: number;
  readonly webhookBacklogBytes: number;
  readonly webhookOutages: number;
  readonly changeLogEntries: number;
  readonly usablePoints: number;
}

/** Returns the limits for a feature level. */
export type BoundsAt = (level: number) => Bounds;

const first: Bounds = {
  expiriesPerEntry: limits.expiriesPerEntry,
  instancesPerRevision: limits.instancesPerRevision,
  scrubsPerEntry: limits.scrubsPerEntry,
  keptVersions: limits.keptVersions,
  requestRetentionMs: limits.requestRetentionMs,
  requestsKept: limits.requestsKept,
  requestResultBytes: limits.requestResultBytes,
  requestsEvictedPerEntry: limits.requestsEvictedPerEntry,
  bulkPackets: limits.bulkPackets,
  bulkStreamsKept: limits.bulkStreamsKept,
  bulkResultBytes: limits.bulkResultBytes,
  webhooks: limits.webhooks,
  webhookBacklogEvents: limits.webhookBacklogEvents,
  webhookBacklogBytes: limits.webhookBacklogBytes,
  webhookOutages: limits.webhookOutages,
  changeLogEntries: limits.changeLogEntries,
  usablePoints: limits.usablePoints,
};

export const boundsAt: BoundsAt = () => first;

// These constants must also match on all members, as must the defaults in src/core/model/service-settings.ts and
// src/core/model/instance-status.ts.

/** How long a drain or a weight override is kept after its instance is removed. Every deployment may leave some. */
export const INSTANCE_OVERRIDE_RETENTION_MS = 86_400_000;
/** The same for maintenance mode, from `replaySince.lastingMaintenance`. A repair can take weeks. */
export const MAINTENANCE_RETENTION_MS = 365 * 86_400_000;
/** How many superseded registrations an instance remembers. An older registration can take the instance over again. */
export const MAX_FORMER_LEASES = 16;
/**
 * A lease whose owner may be waiting at an overloaded member outlasts the overload by its TTL, or by `reconnectMs` if
 * that is less. Between two renewals, it is extended by at most `maxTtls` times its TTL, and by at most `maxMs`.
 */
export const LEASE_EXTENSION = { reconnectMs: 30_000, maxTtls: 9, maxMs: 300_000 } as const;
/** How many registrations can share an instance, besides the one whose lease it is attached to. */
export const MAX_SHARERS = 255;

/** Canary analysis rolls a release back after this many consecutive bad results. */
export const MAX_BAD_RESULTS = 2;
/**
 * The most time between two canary analysis results that counts toward the analysis timers. The rest of a longer gap
 * does not count, because nobody observed the canaries.
 */
export const MAX_ANALYSIS_GAP_MS = 10_000;
/** A release is paused for an operator once its canary analysis has been inconclusive for this long. */
export const MAX_INCONCLUSIVE_MS = 900_000;
/**
 * How long a container znode survives after its last child is deleted. A much shorter time races with Curator's
 * recipes.
 */
export const EMPTY_CONTAINER_MS = 60_000;
/** How long requests are also signed with a webhook's previous secret. */
export const PREVIOUS_WEBHOOK_SECRET_MS = 86_400_000;
