/**
 * What each level of a cluster brings.
 *
 * Members of two versions run side by side during an upgrade, and all of them, learners too, must make the same state of the same log. So the state has a
 * *level*: one number that only rises, by an entry of the log, once every member knows the new one (src/replica/membership/upgrade.ts). Until then all do as the
 * oldest of them does, and going back to its version works.
 *
 * Ask `machine.level >= since.…` wherever this version differs from one that was released:
 * - what `apply` makes of an entry, also where the result of an old command is corrected;
 * - a limit that the machine goes by: that one stands in `boundsAt` (src/core/machine/bounds.ts);
 * - before a new command is proposed, a new kind of record written, or a new message sent to another member.
 *
 * A difference gets a line in `since`, with the next level, so that clusters which run a commit between two releases upgrade safely, too. What was released never
 * changes: test/replica/levels replays a log of each released level.
 */
export const since = {
  /** Everything that version 0.1.0 does. It knows nothing of levels, and where none is told, written or kept it is this one. */
  first: 1,
  /** The level is part of the state: kept with it, in images, and in the hash over all that was applied. */
  level: 2,
  /** Instances that the guard has no room for in a revision stay listed as they are until their revision comes. */
  patientGuard: 2,
  /** What an operator sets of an instance stays until an operator ends it. */
  marks: 2,
  /** The lease of a registration outlives the instance that a newer registration has taken over, and cannot take it back. */
  succession: 2,
  /** Answers to bulk writes, which are part of the state, may have the reason NO_SPACE. */
  noSpace: 2,
  /** Members make health checks over TLS where a check says so. */
  encryptedChecks: 2,
  /** Protocols write records of their own under the reserved root in a txn. */
  ownedRecords: 2,
  /** Users, roles and tokens: commands say who has asked for them, and are checked when they are applied. */
  users: 2,
  /** Members ask each other for their status, subscribers, last probes and audit. */
  inquiries: 2,
  /** Schemas and settings of namespaces; a publication names what it was checked with. */
  schemas: 3,
  /** Versions of documents that only some consumers get. */
  releases: 4,
  /** The machine moves a release on, or takes it back, by the numbers that the leader gathers. */
  releaseGuard: 5,
  /** Documents that build on others. */
  layers: 6,
  /** Changes that wait for approvals or for a time. */
  proposals: 7,
  /** Documents whose bytes are sealed. */
  secrets: 8,
  /** ZooKeeper's nodes and sessions. */
  znodes: 9,
  /** Aborted versions are pruned separately from stable ones, temporary changes of layers are always undone, and deleted documents can be purged. */
  stableHistory: 10,
  /** Releases choose their canaries and judge them more accurately. */
  canaryAccuracy: 10,
  /** Layers can be merged by Spring's rules. */
  springMerge: 10,
  /** A put that names no content type keeps the one that the document has when the put is applied. */
  stickyContentType: 10,
  /** The leases of ZooKeeper sessions and of registrations record their user, and other users cannot use them. */
  leaseOwners: 11,
  /** A txn over a protocol's records can change instances and leases, and stored check results outrank a service's checks. */
  registryTxn: 11,
  /** Native checks have HTTP and TLS options, and a check of "localhost" is run by a member on that host. */
  checkOptions: 11,
} as const;

/** The highest level that this version knows. */
export const KNOWN_LEVEL = Math.max(...Object.values(since));
