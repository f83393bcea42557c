/** Limits on membership, replication, storage and queries between members. */
import { KiB, MiB } from './units.js';

export const clusterLimits = {
  /** Maximum keys that a compaction scrubs per log entry. */
  scrubsPerEntry: 2_000,
  /** A batch of commands is closed when its log entry reaches this size. A single command may be larger. */
  entryBytes: 512 * KiB,
  /** Maximum writes per log entry. Applying each one blocks the event loop for a few microseconds. */
  entryWrites: 1_024,
  /** Interval between compactions while the data size is under memory quota pressure. */
  quotaCompactionMs: 5_000,
  /** Maximum members in a cluster, and maximum voting members. */
  members: 32,
  voters: 7,
  /**
   * How long all members must support a higher feature level before the leader upgrades the cluster automatically. A
   * downgrade is possible until then.
   */
  levelWaitMs: 86_400_000,
  /** Maximum append messages and bytes in flight to one follower. */
  inflightAppends: 64,
  inflightBytes: 8 * MiB,
  /** Maximum size of the entries in one append message. */
  appendBytes: 1 * MiB,
  /** Size of the Raft log tail that is cached in memory. */
  logTailBytes: 32 * MiB,
  /** Maximum log entries and bytes retained for lagging members. */
  logKeepEntries: 10_000,
  logKeepBytes: 64 * MiB,
  /** The Raft log is not truncated below this size, even if no member needs its oldest entries. */
  untruncatedLogBytes: 8 * MiB,
  /** Either end cancels a Raft snapshot transfer that makes no progress for this long. */
  snapshotStallMs: 60_000,
  /** A Raft snapshot transfer is canceled once it pins this much more log than it has sent bytes. */
  snapshotLogBytes: 64 * MiB,
  /** The pause between attempts to send a Raft snapshot to a member whose transfer was canceled. */
  snapshotRetryMs: 5_000,
  /** Number of recent log entries whose chain hash is kept for consistency checks between members. */
  comparableEntries: 4_096,
  /** Interval between consistency checks while new entries are being applied. */
  compareMs: 1_000,
  /** After this long, a consistency check is evaluated with the responses received so far. */
  compareWaitMs: 3_000,
  /** After this long, an incomplete consistency check is abandoned. */
  compareTimeoutMs: 10_000,
  /** Bytes per request when members compare their entire data on disk to detect divergence. */
  compareBytes: 1 * MiB,
  /** Pause between two full comparisons of the data on disk. */
  comparePauseMs: 600_000,
  /** How often members compare their wall clocks, and the skew that raises an alarm. */
  clockCheckMs: 10_000,
  clockSkewMs: 60_000,
  /**
   * How long an empty member that knows no other listens for an existing cluster before it bootstraps a new one.
   * Existing members redial at least every two seconds.
   */
  bootstrapWaitMs: 2_500,
  /**
   * Maximum client commands waiting to be sent to the leader: per member (`pending…`) and per connection (`queue…`).
   */
  pendingCommands: 20_000,
  pendingBytes: 64 * MiB,
  queueCommands: 10_000,
  queueBytes: 32 * MiB,
  /**
   * Load shedding: a connection's new commands are rejected once its queueing delay has exceeded `slowWaitMs`
   * continuously for `slowGraceMs`.
   */
  slowWaitMs: 1_000,
  slowGraceMs: 500,
  /**
   * Window of commands forwarded to the leader but not yet applied: its size in bytes, and the number of commands that
   * it always allows.
   */
  forwardBytes: 8 * MiB,
  forwardCommands: 1_000,
  /** Maximum reads waiting for a read index or for a specific revision. */
  pendingReads: 50_000,
  /** Maximum read index requests that a member has in flight, and heartbeat rounds that a leader has for reads. */
  readRoundsInFlight: 4,
  /** Those overlap only if they start this far apart, so that a member on a fast link keeps its large batches. */
  readRoundGapMs: 5,
  /**
   * LevelDB's write buffer. Twice its default, which halves the number of tables to compact. More would slow down log
   * replay at startup.
   */
  memtableBytes: 8 * MiB,
  /** Size of the in-memory cache of current values. */
  valueCacheBytes: 64 * MiB,
  /**
   * How long a request for a backup that may be stale waits for a read barrier. After that, the backup is taken from
   * this member's local state.
   */
  snapshotBarrierMs: 4_000,
  /** A backup is canceled if its queue does not drain for this long, because it keeps obsolete files on the disk. */
  backupStallMs: 60_000,
  /** The interval at which members exchange their client counts, and a quiet member checks that it keeps up. */
  balanceRoundMs: 1_000,
  /** A member without a leader serves stale lists after this long, or after two election timeouts if that is longer. */
  staleAfterMs: 2_000,
  /** The same for a member that has not caught up since it started. */
  staleAfterStartMs: 15_000,
  /** A client that a cut-off member has sent elsewhere is served if it returns within this time. */
  staleRedirectMs: 90_000,
  /** The longest that a cut-off member holds a poll, so that its client can try a fresher member. */
  stalePollMs: 2_000,
  /** How long a member is cut off before it asks clients to reconnect, and how long it spares a new connection. */
  retireAfterMs: 5_000,
  /** A member acts on its state for this long without a leader or behind one, which outlasts an election. */
  currentForMs: 3_000,
  /** A read replica stops serving clients when it is this far behind the leader. */
  replicaLagMs: 5_000,
  /** Clients are rebalanced only if a member has at least this many more than another. */
  rebalanceMinClients: 10,
  /**
   * Clients that may leave a member per round. A drain finds up to `drainSubscribersListed` subscribers that left within
   * `subscriberReturnMs` by name, and would wait for any further ones.
   */
  rebalanceMovesPerRound: 20,
  /** Timeouts for querying another member's status, and a page of its audit log. */
  peerQueryMs: 1_000,
  auditQueryMs: 5_000,
} as const;
