/**
 * The feature levels up to the minimum (base/levels.ts) at which the rules for applying the log changed.
 *
 * No member serves requests below the minimum. But data of any release can be at any of these levels, and its log may
 * end in acknowledged writes that were never applied. Those must give the same state as on the members that did apply
 * them, so the state machine and storage keep the old rules. No other code may import this file.
 */
export const replaySince = {
  /**
   * The feature level is part of the state: it is persisted, included in Raft snapshots, and covered by the chain hash.
   */
  level: 2,
  /**
   * If self-preservation has more expired instances to mark as suspect than fit into one revision, the rest stay
   * listed, unchanged, until a later revision marks them.
   */
  deferredSelfPreservation: 2,
  /** Status overrides persist until an operator removes them. */
  statusOverrides: 2,
  /**
   * When a newer registration takes over an instance, the old registration's lease stays alive but cannot reclaim the
   * instance.
   */
  instanceTakeover: 2,
  /** Protocol adapters can write their own records under the reserved key prefix in a txn. */
  ownedRecords: 2,
  /** Users, roles and tokens. Commands carry their principal and are authorized when they are applied. */
  users: 2,
  /** Schemas and namespace settings. A publish command records the versions that it was validated against. */
  schemas: 3,
  /** Canary releases: document versions that only some consumers receive. */
  releases: 4,
  /** Canary analysis: the state machine advances or rolls back a release based on metrics that the leader collects. */
  canaryAnalysis: 5,
  /** Layers: documents that inherit from other documents. */
  layers: 6,
  /** Proposals: configuration changes that wait for approval or for a scheduled time. */
  proposals: 7,
  /** Secrets: documents with encrypted values. */
  secrets: 8,
  /** ZooKeeper znodes and sessions. */
  znodes: 9,
  /**
   * Aborted versions are pruned separately from stable ones, temporary changes to layers are always undone, and deleted
   * documents can be purged.
   */
  stableHistory: 10,
  /** Releases select and analyze their canaries more accurately. */
  canaryAccuracy: 10,
  /** Layers can be merged with Spring's rules. */
  springMerge: 10,
  /** A put without a content type keeps the content type that the document has when the put is applied. */
  stickyContentType: 10,
  /** The leases of ZooKeeper sessions and of registrations record their user, and other users cannot use them. */
  leaseOwners: 11,
  /**
   * A txn on a protocol adapter's records can change instances and leases, and stored check results take precedence
   * over a service's checks.
   */
  registryTxn: 11,
  /**
   * Host agents: `node` grants, agent leases, checks that an agent runs, and self-preservation for the services of lost
   * hosts.
   */
  agents: 12,
  /** Tenant quotas on namespaces, key prefixes and users. A lease records the user who created it. */
  quotas: 13,
  /** Services have routing settings, which a put without them preserves. */
  serviceRouting: 13,
  /** Webhooks: their settings and backlogs, and the peer query for alarms. */
  webhooks: 14,
  /** A change to users or roles can ask to be rejected if no administrator with a password would remain. */
  lockoutCheck: 14,
  /** Znodes under the base paths of `zookeeper.discovery` and service instances are derived from each other. */
  zookeeperDiscovery: 14,
  /**
   * An instance records that its checks have never passed. Self-preservation does not put such an instance into service,
   * and does not count the expiry of a withdrawn one.
   */
  instanceConditions: 15,
  /** Several processes can share one instance, which stays registered while one of them lives. */
  sharedInstances: 15,
  /** Services have a minimum drain time, which a put without one preserves. */
  minDrainTime: 15,
  /** A raw put cannot forge the znode of a service instance. */
  protectedZnodes: 15,
  /**
   * Canary analysis records whether it had a health signal, and acts on services and metric conditions. Releases can
   * bake, and namespaces have release policies.
   */
  releaseEvidence: 16,
  /** A request ID is stored with a fingerprint of the request's operation and targets, which a retry must match. */
  requestFingerprints: 17,
  /** Errors and explanations are stored as a message ID and parameters, instead of English text. */
  messageIds: 17,
  /** A byte quota compacts only its owner's history, and the old revisions of services do not count against writes. */
  tenantHistory: 17,
  /** The writes that may exceed a quota have ceilings, including those that a changed layer causes. */
  quotaCeilings: 17,
  /** A compaction records the deletions that it removes, for Consul's index. */
  graveyard: 17,
  /** Each era of a cluster has a random ID, which salts its lease IDs. A restore skips revisions and versions. */
  eras: 17,
  /** An overloaded member extends only the leases whose owners may be waiting at it, instead of slowing cluster time. */
  leaseExtension: 17,
  /** Full tables of request IDs, bulk streams, webhook events and outages evict from their largest owner. */
  fairEviction: 17,
  /** A token records its creation time and whether its expiry was announced. It can include its user's secrets. */
  tokenExpiry: 17,
  /** Versions and releases record the authenticated user and the Git commit, and rollbacks are marked. */
  provenance: 17,
  /** An instance can have an origin, which exempts it from its service's default checks. */
  origins: 17,
  /**
   * Canary analysis judges each service by itself, and undoes a release before it attributes a failure. Steps can wait
   * for approval, and policies can require traffic.
   */
  canaryRules: 18,
  /**
   * A restored cluster has an ID that keeps out the members of other eras. A fork pauses open releases, and new
   * documents and service settings start at version 1 after it.
   */
  restoreInPlace: 18,
  /** Reviews match a name from single sign-on whatever its punctuation, and after its user is deleted. */
  namesakes: 18,
  /** Only the proposing member checks that a rule names an account. */
  customSubjects: 18,
  /** During a partition, self-preservation keeps the last instances of a service, however few they are. */
  partitionHolds: 18,
  /** Services have a minimum of usable instances, which operators' drains and status overrides must keep. */
  minUsable: 19,
  /** Self-preservation does not keep the instances of a Kubernetes sync, whose leases already outlast an outage. */
  exportExpiry: 19,
  /** The change log and the series of usable instances, and the peer query for the documents that a service reads. */
  changeLog: 19,
  /** A copied instance keeps the fields of its original's protocol, and its znode has the original service name. */
  protocolFields: 19,
  /** A namespace can be frozen. */
  freezes: 19,
  /** One publication can roll back several documents and abort releases, and service settings can be rolled back. */
  undo: 19,
  /**
   * Remote instances end self-preservation, and count neither toward it nor against an outage. Failover and failback are
   * events.
   */
  regions: 19,
  /** Releases and their policies can tolerate refusals and slowdowns, and canary analysis tries jobs. */
  requestOutcomes: 20,
  /** The samples of a release's history have its step, and each group's outcomes and durations. */
  outcomeHistory: 20,
  /**
   * The change log has groups, earlier schemas, and entries for deregistrations and administrative changes. Commands can
   * name the state that they were decided from. A freeze stops more writes, and service settings can override it.
   */
  fullTimeline: 20,
  /** After a restore or a lost quorum, self-preservation keeps no unrenewed instance while another has renewed. */
  resumption: 20,
  /** A failing instance that self-preservation keeps becomes suspect when its checks pass again. */
  heldRecovery: 20,
  /** Expired remote instances stay as SUSPECT while nothing better exists. */
  heldCopies: 20,
  /** A remote instance records how many local ones it replaces, and a sync's own replicas are no failover. */
  partialFailover: 20,
  /** A stored evacuation withdraws the local instances of services that have remote ones. */
  evacuations: 20,
  /** A namespace can be removed, and with it data keys and settings. New namespaces start above its versions. */
  namespaceRemoval: 21,
  /**
   * An expired token that was in use is kept, so that its denials can name it. Revoking a name removes every token that
   * has it. Members query each other for renewed client certificates.
   */
  expiredCredentials: 21,
  /** A freeze also stops a retry that canary analysis decided on just before it. */
  frozenRetries: 21,
  /** The entries of freezes and of a release's moves record the commit that the request stated. */
  statedCommits: 21,
  /** An evacuation withdraws local instances only while a remote one is healthy, and not for SUSPECT ones. */
  evacuationFallback: 21,
  /** Replaced instances are removed soon after a reconnect storm that follows an outage, also those of agents. */
  stormRecovery: 21,
  /** A member's check result names the checks that it ran, and is ignored if they have been replaced. */
  replacedChecks: 22,
  /** A service that recovers through znodes shortens its holds in the same entry, also on a member that then restarts. */
  sweptRecovery: 22,
  /** After an outage, an agent's lease tells whether its host has renewed, as an instance's own lease does. */
  unrenewedHosts: 22,
  /** The names of recently revoked tokens are kept, so that their denials can name them. */
  revokedTokens: 22,
  /** A redaction erases the error texts that may quote the version, and the stored results of requests have none. */
  redactedQuotes: 22,
  /** Tokens, passwords, issuers, webhooks, proposals and releases record the credentials that made them. */
  authorship: 22,
  /** A fork holds the scheduled proposals until a person resumes them. */
  heldProposals: 22,
  /** Each approval discards the earlier ones whose approvers have since lost the permission. */
  lapsedApprovals: 22,
  /** A removed namespace is compacted before its name can have a new owner, and its services start without a past. */
  namespaceHandover: 22,
  /**
   * Open releases are parsed from their records, so a restart does not change the order of the fields in later ones.
   * The entry that sets the level also discards what earlier entries have left in memory.
   */
  derivedFromStored: 23,
  /** An instance whose IPv6 address is in brackets has a znode. */
  bracketedAddresses: 23,
  /** A status override of DOWN outlasts its instance by a year instead of a day. */
  lastingMaintenance: 24,
} as const;
