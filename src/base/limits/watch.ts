/** Limits on watches and server-sent events. */
import { KiB, MiB } from './units.js';

export const watchLimits = {
  /** Recent changes kept in memory for watches that are slightly behind. */
  recentChangesBytes: 16 * MiB,
  /** Bytes queued for one watch stream before it counts as slow. */
  watchQueueBytes: 1 * MiB,
  /** Approximate size at which a watch's initial snapshot is split into parts. */
  watchPartBytes: 512 * KiB,
  /** Maximum size of a watch message with conflated changes. */
  watchMessageBytes: 1 * MiB,
  /** Interval between progress notifications on an idle watch. */
  watchProgressMs: 2_000,
  /** The longest interval that a client may ask for instead. */
  watchMaxProgressMs: 60_000,
  /** During a mass start, the longest that a new instance may wait to share a socket write with others. */
  massStartHoldMs: 2_000,
  /** A watcher that lags for longer than this receives only the latest value per key instead of every change. */
  watchSlowMs: 1_000,
  /**
   * An etcd watch that is catching up batches up to this many revisions or bytes per message, for at most
   * `watchHoldMs`.
   */
  watchHeldRevisions: 1_000,
  watchHeldBytes: 256 * KiB,
  watchHoldMs: 100,
  /**
   * Maximum message size of an etcd watch with `fragment`, except for a single event. etcd uses its request limit plus
   * 512 KiB.
   */
  watchFragmentBytes: 2 * MiB,
  /** Watches that start or resume per event loop turn, unless turns are long. */
  watchStartsPerTurn: 32,
  /** How long, and how many, watches may wait while the member accepts a burst of connections. */
  watchDeferralMs: 2_000,
  deferredWatches: 20_000,
  /** How long a new watch waits for the cluster to confirm that this member is up to date. */
  watchBarrierMs: 4_000,
  /**
   * Maximum services and documents per server-sent event, and revisions replayed when a stream resumes. Beyond these
   * the client is told to reload.
   */
  eventServices: 2_500,
  eventDocuments: 256,
  eventResumeRevisions: 10_000,
} as const;
