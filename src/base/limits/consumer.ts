/** Limits on the tracking of consumers and of the versions that they hold. */
import { KiB, MiB } from './units.js';

export const consumerLimits = {
  /** Maximum subscribers that each member lists for one service or document. */
  subscribersListed: 1_000,
  /** Maximum documents that a watch can report as rejected by the consumer. */
  rejectedDocuments: 100,
  /** Maximum document keys that one watch can list individually. */
  keysPerWatch: 128,
  /**
   * Per consumer: maximum labels, total size of its attributes, and releases of one namespace whose versions it reports
   * holding.
   */
  consumerLabels: 32,
  consumerBytes: 4 * KiB,
  consumerHolds: 100,
  /** Maximum registered instances per client whose health counts toward canary analysis. */
  consumerInstances: 256,
  /** Maximum consumers collected for a release. */
  consumersPerRelease: 20_000,
  /** How long a watch that ended during a release is remembered. */
  endedWatchMs: 900_000,
  /** A member remembers the exits of processes that ran for at most `shortLivedMs`, within this time and memory. */
  shortLivedMs: 3_600_000,
  exitHistoryMs: 49 * 3_600_000,
  exitHistoryBytes: 8 * MiB,
  /** How long a polling consumer stays listed after a poll ends: by default, and at most. */
  pollerTtlMs: 30_000,
  maxPollerTtlMs: 600_000,
  /** The same for a reader of a Consul mount. Spring Cloud Consul waits 55 s on each of its prefixes in turn. */
  consulPollerTtlMs: 300_000,
  /** Maximum documents and services that one process follows over HTTP. */
  documentsPerProcess: 256,
  servicesPerProcess: 1_000,
  /** A process counts as disconnected if its next poll does not arrive within this time. */
  processGapMs: 3_000,
  /** Memory for the polling consumers of one member. Each takes about 2 KiB. */
  pollerBytes: 20 * MiB,
  /**
   * After a change, consumers report their versions at staggered times. The period is this many milliseconds times the
   * number of watches on the member.
   */
  reportSpreadMs: 0.5,
  /** How often consumers report their request statistics, and how long a report stays valid. */
  reportEveryMs: 10_000,
  reportedCallsMs: 30_000,
  /** How long a member keeps their sum, which shows canary analysis what is normal. */
  pastCallsMs: 300_000,
  /** Maximum time that a request waits for consumers to adopt a version, and the minimum time between its queries. */
  maxAdoptionWaitMs: 600_000,
  adoptionPollMs: 150,
  /** How long a member holds a query for a change in adoption. */
  adoptionHoldMs: 2_000,
} as const;
