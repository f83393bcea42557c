/** Limits on services, instances, health checks, leases and drains. */
import { KiB } from './units.js';

export const registryLimits = {
  /** Maximum entries in an instance's metadata, and total size of their keys and values. */
  metadataEntries: 64,
  metadataBytes: 16 * KiB,
  /** The tags and other protocol fields of a copied instance. It equals the default limit of a Consul service. */
  protocolFieldsBytes: 128 * KiB,
  /** Maximum additional ports per instance, and maximum length of a port name (one DNS label). */
  portsPerInstance: 16,
  portNameLength: 63,
  /** Maximum health checks per instance or service. */
  checksPerInstance: 4,
  minCheckIntervalMs: 500,
  maxCheckIntervalMs: 3_600_000,
  minCheckTimeoutMs: 100,
  maxCheckTimeoutMs: 60_000,
  /** Maximum number of consecutive check results that can be required to change an instance's health. */
  maxCheckThreshold: 100,
  checkPathLength: 1024,
  checkHeaders: 16,
  /** Maximum combined size of a health check's request headers and body. */
  checkRequestBytes: 4 * KiB,
  /** Allowed ranges for a service's self-preservation settings: minimum lost instances, window and hold time. */
  maxSelfPreservationMin: 10_000,
  minSelfPreservationWindowMs: 1_000,
  maxSelfPreservationWindowMs: 600_000,
  minSelfPreservationHoldMs: 1_000,
  maxSelfPreservationHoldMs: 86_400_000,
  /** The highest minimum of usable instances that a service can set. */
  maxMinUsable: 10_000,
  /** How long a trial of changed health checks may take beyond their timeout, and how many instances it probes at once. */
  checkTrialMs: 3_000,
  checkTrialInstances: 32,
  /** Maximum versions in a service's traffic split. */
  splitVersions: 16,
  hashHeaderLength: 128,
  /** Maximum attempts in a service's retry policy. gRPC clients make no more than this by default. */
  maxRetryAttempts: 5,
  servicesPerWatch: 128,
  /** Maximum zones, versions and expressions in a selector, and characters per expression. */
  zonesPerSelector: 64,
  versionsPerSelector: 64,
  expressionsPerSelector: 32,
  expressionLength: 1024,
  maxWeight: 10_000,
  /** Allowed TTL range of a lease in the native API. */
  minTtlMs: 1_000,
  maxTtlMs: 86_400_000,
  /** Maximum leases expired, or instances changed by the state machine itself, per log entry. */
  expiriesPerEntry: 500,
  /**
   * Maximum instances that background work, such as self-preservation, changes in one revision. A revision must fit
   * into one watch message.
   */
  instancesPerRevision: 64,
  /** Maximum length of a subscriber name, in characters. */
  subscriberLength: 128,
  /** Maximum subscribers that a drain response lists. */
  drainSubscribersListed: 100,
  /** How long a drain waits for a disconnected subscriber to reconnect: 3 s plus `drainResponseMs`. */
  subscriberReturnMs: 4_000,
  /** The same after an outage of the cluster, and the most that xDS clients add: gRPC's 120 s backoff, with jitter. */
  outageReturnMs: 10_000,
  xdsBackoffMs: 144_000,
  /** How long an agent that leaves waits for the drains of its host's services. */
  agentLeaveMs: 10_000,
  /** How long another member's report about its subscribers stays valid. */
  drainResponseMs: 1_000,
  /** Default and maximum time that a drain waits for subscribers, and the interval at which it checks on them. */
  drainWaitMs: 30_000,
  maxDrainWaitMs: 600_000,
  drainPollMs: 50,
  /** How often a drain renews its query to a member that reports changes. One lost renewal must not expire a report. */
  drainRenewMs: 400,
  /**
   * A drain stops waiting for a member that has been unreachable for this long, because its clients have moved
   * elsewhere.
   */
  memberUnreachableMs: 15_000,
  /** Maximum leases renewed by one keep-alive command. */
  keepAlivesPerCommand: 500,
  /** How long keep-alives are batched when another batch was just sent. */
  keepAliveBatchMs: 50,
  /** The longest that a keep-alive is batched, and the share of its lease's remaining time that it may wait. */
  keepAliveMaxBatchMs: 500,
  keepAliveWaitShare: 0.05,
  /** Backpressure: a stream is not read while it has this many pending keep-alives. */
  keepAlivesPerStream: 1_000,
  keepAliveDeadlineMs: 5_000,
  /** Once this many keep-alives are pending across all streams, each stream is limited to one at a time. */
  pendingKeepAlives: 20_000,
  /** Maximum concurrent health probes per member, and maximum size of a probe's response headers and body. */
  concurrentHealthProbes: 256,
  healthHeadBytes: 16 * KiB,
  healthBodyBytes: 16 * KiB,
  /** How long an instance may take to finish a response body that the probe discards. */
  healthDrainMs: 1_000,
  /** Timeout for reporting health check results to the cluster, after which the member retries. */
  healthReportMs: 5_000,
  /** Size of the cache of encoded instances and Consul lists. Without selectors, it holds about 50,000 typical instances. */
  instanceCacheBytes: 16 * 1024 * 1024,
} as const;
