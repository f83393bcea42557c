/** Bounds that users can meet, or that must fit together: the end of this file checks that. What one file alone needs to know stands there. */
import { assert } from './assert.js';

const KiB = 1024;
const MiB = 1024 * KiB;

export const limits = {
  /** Longest name of a namespace, service or instance, characters. */
  nameLength: 128,
  /** Longest config key, characters. */
  configKeyLength: 512,
  /** Largest config value. */
  configValueBytes: 1 * MiB,
  /** Largest encoded command; etcd refuses requests over 1.5 MiB too. */
  commandBytes: 1.5 * MiB,
  /** Most changes in a publish, and operations in each list of a txn (etcd's number). */
  changesPerPublish: 128,
  /** Attempts at a command whose schemas or layers are changed concurrently. */
  preparations: 20,
  schemaBytes: 256 * KiB,
  schemasPerNamespace: 1_000,
  /** That a new schema is checked against, and that its refusal names. */
  documentsPerSchema: 5_000,
  misfitsListed: 5,
  layersPerDocument: 16,
  layerDepth: 8,
  /** Values that a null has removed, and properties that Spring would read differently, as the answer to a publication lists them for each document. */
  removalsListed: 20,
  /** A document or schema that is parsed: how deep it is nested, and its size with the aliases of YAML written out. */
  contentDepth: 64,
  expandedCharacters: 2 * MiB,
  /** The full names of a document's properties under Spring's merge rules, added up. */
  propertyNameCharacters: 32 * MiB,
  /** One job of the thread that merges and checks: its time, its heap, and what it reads; and what all jobs that wait have read. */
  contentJobMs: 2_000,
  /** Parsing YAML takes about a second per MiB, so a large job gets more time, up to a maximum. */
  contentJobMsPerMiB: 4_000,
  contentJobMaxMs: 10_000,
  contentHeapMiB: 256,
  contentJobBytes: 16 * MiB,
  contentWaitingBytes: 64 * MiB,
  /** The same in txns by which protocols write records of their own. */
  recordsPerTxn: 1_024,
  /** The same from feature level `registryTxn` on: enough to delete a node with several thousand services. */
  recordsPerRegistryTxn: 16_384,
  /** Longest author, content type, zone, version string; characters. */
  labelLength: 256,
  commentLength: 1024,
  requestIdLength: 128,
  /** Instance metadata: entries, and bytes of all keys and values. */
  metadataEntries: 64,
  metadataBytes: 16 * KiB,
  /** Further ports of an instance, and the longest name of one (a label of DNS). */
  portsPerInstance: 16,
  portNameLength: 63,
  /** Health checks of an instance or service. */
  checksPerInstance: 4,
  minCheckIntervalMs: 500,
  maxCheckIntervalMs: 3_600_000,
  minCheckTimeoutMs: 100,
  maxCheckTimeoutMs: 60_000,
  /** Checks in a row that change the health. */
  maxCheckThreshold: 100,
  checkPathLength: 1024,
  checkHeaders: 16,
  /** The headers and body of a check together. */
  checkRequestBytes: 4 * KiB,
  /** The guard of a service: ended instances that it needs at least, its window and how long it holds. */
  maxGuardAtLeast: 10_000,
  minGuardWindowMs: 1_000,
  maxGuardWindowMs: 600_000,
  minGuardHoldMs: 1_000,
  maxGuardHoldMs: 86_400_000,
  servicesPerWatch: 128,
  /** The numbers of a service's instances are kept up to date for so long after somebody has asked for them, milliseconds. */
  tallyKeptMs: 300_000,
  /** Zones, versions and expressions that a selector may name, and the characters of an expression. */
  zonesPerSelector: 64,
  versionsPerSelector: 64,
  expressionsPerSelector: 32,
  expressionLength: 1024,
  /** Largest weight of an instance. */
  maxWeight: 10_000,
  /** TTL of a native lease. */
  minTtlMs: 1_000,
  maxTtlMs: 86_400_000,
  /** Stable versions kept per document, and as many aborted ones. */
  keptVersions: 100,
  /** History records that one log entry purges, and documents that one request does. */
  purgedVersionsPerCommand: 500,
  purgedDocumentsPerCall: 2_000,
  /** Request deduplication: how long, how many and how many bytes of results. */
  requestRetentionMs: 600_000,
  requestsKept: 100_000,
  requestResultBytes: 64 * MiB,
  requestsForgottenPerEntry: 1_000,
  /** Leases expired, or instances changed by the machine itself, and keys scrubbed by a compaction, with one log entry. */
  expiriesPerEntry: 500,
  scrubsPerEntry: 2_000,
  /** Instances that the machine itself changes with one revision: a watch must be able to send it as one message. */
  instancesPerRevision: 64,
  /** A read answers at most this many bytes of values before it ends the page. */
  pageBytes: 1 * MiB,
  pageItems: 1_000,
  /** Data of one log entry: a batch closes when it reaches this (one command may be larger). */
  entryBytes: 512 * KiB,
  /** Writes of one log entry: applying them takes the event loop a few microseconds each. */
  entryWrites: 1_024,
  /** While the data need the room of old revisions, these are compacted so often. */
  pressedCompactionMs: 5_000,
  /** Members of a cluster in all, and those of them that vote. */
  members: 32,
  voters: 7,
  /** All members know a higher level for so long before the leader raises that of the cluster by itself: until then going back to the old version works. */
  levelWaitMs: 86_400_000,
  /** Entries in flight to one follower: messages and bytes. */
  inflightAppends: 64,
  inflightBytes: 8 * MiB,
  /** Entries of one append message. */
  appendBytes: 1 * MiB,
  /** Live log tail in memory. */
  logTailBytes: 32 * MiB,
  /** Most entries that are kept in the log for members that lack them. */
  logKeepEntries: 10_000,
  logKeepBytes: 64 * MiB,
  /** Up to this size a log keeps its first entry, also when no member needs it. */
  wholeLogBytes: 8 * MiB,
  /**
   * Members compare what they hold: as of one of so many entries, so often while there is news, judged with those that have answered after the next time,
   * and given up after the last one; milliseconds.
   */
  comparableEntries: 4_096,
  compareMs: 1_000,
  comparePatienceMs: 3_000,
  compareGivenUpMs: 10_000,
  /** They also compare what is on their disks: so many bytes with each question, from the first record to the last, and then pause so long. */
  compareBytes: 1 * MiB,
  comparePauseMs: 600_000,
  /** Members compare their wall clocks so often, and raise an alarm when they are further apart than this. */
  clockCheckMs: 10_000,
  clockSkewMs: 60_000,
  /** Before a join file founds a cluster, its member listens so long for members of an existing one. They call every two seconds at least. */
  foundingMs: 2_500,
  /** Commands of this member's callers that wait to be handed to the leader: in all, and of one connection. */
  pendingCommands: 20_000,
  pendingBytes: 64 * MiB,
  queueCommands: 10_000,
  queueBytes: 32 * MiB,
  /** A connection whose commands wait for longer than this, for so long without a break, gets no more of them accepted; milliseconds. */
  slowWaitMs: 1_000,
  slowPatienceMs: 500,
  /** Bytes of commands, and number of them at least, that may be on their way to the leader and not applied yet. */
  forwardBytes: 8 * MiB,
  forwardCommands: 1_000,
  /** Linearizable reads, and reads of a revision, that wait. */
  pendingReads: 50_000,
  /** Newest values kept in memory. */
  valueCacheBytes: 64 * MiB,
  /** Recent changes kept in memory for watches that are slightly behind. */
  recentChangesBytes: 16 * MiB,
  /** Bytes queued for one watch stream before it counts as slow. */
  watchQueueBytes: 1 * MiB,
  /** A part of a watch's snapshot ends at about this; a message of conflated changes does not grow beyond the other. */
  watchPartBytes: 512 * KiB,
  watchMessageBytes: 1 * MiB,
  /** A quiet watch hears of progress so often, milliseconds. */
  watchProgressMs: 2_000,
  /** A watch whose consumer is behind for longer gets the newest value per key instead of every change. */
  watchSlowMs: 1_000,
  /** An etcd watch that catches up gathers so many revisions, or bytes, for a message, and holds them no longer than so many milliseconds. */
  watchHeldRevisions: 1_000,
  watchHeldBytes: 256 * KiB,
  watchHoldMs: 50,
  /** An etcd watch with `fragment` gets no longer message, unless for a single event (etcd: the largest request and 512 KiB). */
  watchFragmentBytes: 2 * MiB,
  /**
   * Longest name of a subscriber, characters; how many a drain names; and how long one whose watch ended is waited for, as it may come back: 3 s, and as
   * long as an answer about the subscribers of another member counts.
   */
  subscriberLength: 128,
  subscribersNamed: 100,
  subscriberReturnMs: 4_000,
  drainAnswerMs: 1_000,
  /** A drain waits for subscribers so long, unless told, and so long at most; it asks members so often. Milliseconds. */
  drainWaitMs: 30_000,
  maxDrainWaitMs: 600_000,
  drainPollMs: 50,
  /** A drain no longer waits for the word of a member that has been out of reach for so long: its clients have left it. */
  memberAwayMs: 15_000,
  /** How long a new watch waits for the cluster to confirm that this member is up to date. */
  watchBarrierMs: 4_000,
  /** The same for a snapshot; after that it is made of what this member has. */
  snapshotBarrierMs: 4_000,
  /** Bulk writes: operations of one message, bytes of them, and messages of a stream whose answers the client may not have. */
  bulkOperations: 512,
  bulkBytes: 1.5 * MiB - 16 * KiB,
  bulkPackets: 20,
  /** Streams of bulk writes that are remembered, and bytes of their unheard answers; how long is requestRetentionMs. */
  bulkStreamsKept: 10_000,
  bulkResultBytes: 16 * MiB,
  /** How long a member tries to have such a message committed before it ends the stream, milliseconds. */
  bulkDeadlineMs: 5_000,
  /** Largest message on the client port and on the peer port. */
  clientMessageBytes: 4 * MiB,
  peerMessageBytes: 16 * MiB,
  /**
   * What a stream may send before it has been taken. Between members it is much, as else the receiver's event loop would be the clock of every large
   * append.
   */
  clientWindowBytes: 1 * MiB,
  peerWindowBytes: 8 * MiB,
  /** What the slowest line that is waited for carries in a second. */
  slowestLineBytes: 32 * KiB,
  /** Queued for one peer before the transport drops messages (Raft repeats them). */
  peerQueueBytes: 32 * MiB,
  snapshotChunkBytes: 256 * KiB,
  /** Calls at once on one client connection. */
  streamsPerConnection: 100_000,
  /** Longest answer of etcd's API, where clients bound what they take themselves; and how long a request waits there at most, milliseconds. */
  etcdAnswerBytes: 512 * MiB,
  etcdWaitMs: 7_000,
  /** How long an etcd watch with progress_notify is silent, unless the settings say otherwise. */
  etcdProgressMs: 600_000,
  /** Connections that wait to be accepted, as far as the system allows: past it, a burst of clients that connect at once loses some. */
  waitingConnections: 4_096,
  /** How long a connection to the client port may take for its first bytes, an HTTP/1.1 request for its head, and for its body; milliseconds. */
  firstBytesMs: 10_000,
  httpHeadMs: 10_000,
  httpBodyMs: 60_000,
  /** How long such a connection is kept between two requests; clients that reuse one while it is being closed lose a request. */
  httpIdleMs: 600_000,
  /** Longest that a read over HTTP may wait for a change. */
  httpWaitMs: 600_000,
  /** Largest JSON body of `/api/v1` that holds no document. */
  jsonBodyBytes: 64 * KiB,
  /** How long a member waits for another to say how it is, and for a page of its audit. */
  inquiryMs: 1_000,
  auditInquiryMs: 5_000,
  /** Of one service or document, by each member. */
  subscribersListed: 1_000,
  /** Documents that a watch says it holds back. */
  heldBackDocuments: 100,
  /** Documents that a watch names one by one. */
  keysPerWatch: 128,
  /** Of a consumer: its labels, all its facts together, and the releases of a namespace that it holds. */
  consumerLabels: 32,
  consumerBytes: 4 * KiB,
  consumerHolds: 100,
  /** Registered instances of one client whose health counts in a release. */
  consumerInstances: 256,
  /** Consumers of a release that are gathered; and how long a watch is remembered that ended during one. */
  censusConsumers: 20_000,
  endedWatchMs: 900_000,
  /** Reports after a change are spread over so much time for each watch of the member. */
  reportSpreadMs: 0.5,
  /** Consumers report their calls so often, and those count for so long. */
  reportEveryMs: 10_000,
  reportedCallsMs: 30_000,
  /** A call waits for the consumers of documents so long at most, and asks the members so often. */
  maxUptakeWaitMs: 600_000,
  uptakePollMs: 150,
  /** Keys that one page of `/api/v1/keys` looks through, and a search. */
  keysCounted: 50_000,
  keysSearched: 200_000,
  /** Bytes of each member's audit in which the writers of a key are looked for. */
  writersScanBytes: 2 * MiB,
  /** Most services and documents in one server-sent event, and most revisions that a stream catches up on: past them it is told to read anew. */
  eventServices: 2_500,
  eventDocuments: 256,
  eventResumeRevisions: 10_000,
  /** Largest body of an HTTP/1.1 request: base64 makes four bytes of three. */
  httpBodyBytes: 6 * MiB,
  /** The same where Consul's API is spoken, whose clients know this bound; and how many connections of one address its own port takes. */
  consulBodyBytes: 512 * KiB,
  consulConnections: 200,
  /** Eureka's API: the body of a registration, characters of a URL or of VIP addresses in it, and tasks in a batch of a peer. */
  eurekaBodyBytes: 128 * KiB,
  eurekaTextLength: 1_024,
  eurekaBatchTasks: 1_000,
  /** Fields and list items of a full batch, whose instances have all the metadata that is allowed. */
  eurekaBatchElements: 150_000,
  /** How long a change stays in the delta, and how many removals do. */
  eurekaDeltaMs: 180_000,
  eurekaDeltaRemovals: 10_000,
  /** How long heartbeats and polls gather at most, the lull that ends that, and how long a call waits for the cluster: clients give up after 8 s. */
  eurekaGatherMs: 900,
  eurekaLullMs: 60,
  eurekaWaitMs: 4_000,
  /** How often a peer is sent what has changed, and is tried again after a failure. */
  eurekaPeerTickMs: 250,
  eurekaPeerRetryMs: 1_000,
  /** How long a peer may take for an answer, and how large that may be. */
  eurekaPeerWaitMs: 15_000,
  eurekaPeerAnswerBytes: 64 * MiB,
  /** JSON values in it; an object or array counts as several. An instance has about 75. */
  eurekaPeerAnswerValues: 5_000_000,
  /** The path of a znode: bytes, and names in it. The machine goes by both, so other numbers need a level. */
  znodePathBytes: 16_000,
  znodeDepth: 128,
  /** Entries of an ACL, and characters of each. */
  znodeAclEntries: 64,
  znodeIdentityLength: 512,
  /** ZooKeeper's protocol: a request (its `jute.maxbuffer`), a reply, and operations in a multi. */
  zookeeperRequestBytes: 1 * MiB - 1,
  zookeeperReplyBytes: 8 * MiB,
  zookeeperMultiOperations: 10_000,
  /** Per connection: unread bytes, and passwords presented. */
  zookeeperUnsentBytes: 16 * MiB,
  zookeeperDigests: 16,
  /** Timeouts of sessions, by how much at most their leases are longer, and how long a handshake or sync waits for the cluster. */
  zookeeperMinTimeoutMs: 4_000,
  zookeeperMaxTimeoutMs: 300_000,
  zookeeperSlackMs: 1_000,
  zookeeperWaitMs: 5_000,
  /** Objects and arrays inside one another in such a body. */
  jsonDepth: 100,
  /**
   * Files that a member needs for itself: the database, its log, two connections for each other member. With fewer than fewFiles it warns at its start.
   */
  ownFiles: 128,
  fewFiles: 4_096,
  /** Connections that have not asked for anything yet and always find room; and how long one has had nothing to do that makes way for another, milliseconds. */
  inactiveConnections: 1_000,
  connectionRestMs: 5_000,
  /** TCP connections to the DNS port, and how long one may say nothing, milliseconds. */
  dnsConnections: 256,
  dnsIdleMs: 10_000,
  /** A call without a deadline gives up after this. */
  defaultDeadlineMs: 60_000,
  /** Keep-alives: leases renewed by one command, how long they gather for one while others were just sent, unanswered ones of a stream before it is read no further, and how long one may take. */
  keepAlivesPerCommand: 500,
  keepAliveGatherMs: 50,
  keepAlivesPerStream: 1_000,
  keepAliveDeadlineMs: 5_000,
  /** With this many unanswered keep-alives on all streams together, each stream gets one at a time. */
  pendingKeepAlives: 20_000,
  /** Health checks: probes of a member at once, head and body that an instance may answer with, how long it may take to end a body that nobody reads. */
  healthProbesAtOnce: 256,
  healthHeadBytes: 16 * KiB,
  healthBodyBytes: 16 * KiB,
  healthDrainMs: 1_000,
  /** How long a member tries to tell the cluster what its checks have found before it tries anew. */
  healthReportMs: 5_000,

  // ---- users ----

  users: 10_000,
  roles: 10_000,
  rolesPerUser: 100,
  tokens: 10_000,
  tokensPerUser: 1_000,
  /** Characters of a grant as it is written, and of all those of a role, and of a token. */
  grantLength: 4_096,
  roleGrantBytes: 65_536,
  tokenGrantBytes: 4_096,
  passwordLength: 1_024,
  /** How long a token lasts of which nothing is said, and at most. */
  tokenMs: 90 * 86_400_000,
  maxTokenMs: 3_650 * 86_400_000,
  /** How long a login lasts. */
  sessionMs: 86_400_000,
  /** Passwords that wait to be hashed. */
  waitingLogins: 1_000,
  /** New ones, in a line of their own. */
  waitingPasswords: 100,
  /** How long a member tries to catch up before it refuses a caller by the rights that it knows. */
  rightsCatchUpMs: 1_000,
  /** Kinds of calls without a name, by address, that a member counts. */
  anonymousCallers: 1_000,

  /** Of the file of master keys. */
  keyFileBytes: 16 * KiB,
  /** Data keys that one command wraps anew. */
  keysPerRewrap: 128,
  /** Secrets that the documents of one binding name. */
  secretReferences: 128,

  /** Lines of the audit gather for so long, and so many bytes of them may wait for the disk. */
  auditBlockMs: 100,
  auditBufferBytes: 16 * 1_024 * 1_024,
  /** Of one member, however short they are. */
  auditFiles: 1_000,
  /** Longer names are cut. */
  auditNameLength: 2_048,
  auditRefusedNameLength: 256,
  /** Different refusals that get a line of their own: at once, and then in each minute. See server/audit/refusals.ts. */
  auditRefusalBurst: 1_000,
  auditRefusalsPerMinute: 6,
  /** Addresses that further refusals of a minute are counted by. */
  auditFloodAddresses: 8,
  /** Refusals whose repeats are counted. */
  auditFolded: 10_000,
  /** Proposals of a namespace, and how long after a version was replaced a rollback to it needs no review. The machine goes by all three. */
  openProposals: 1_000,
  endedProposals: 1_000,
  freeRollbackMs: 24 * 3_600_000,
  /** That a namespace or a proposal asks for. */
  approvals: 10,
  scheduleAheadMs: 366 * 24 * 3_600_000,
  /** Of an export of Apollo or Nacos, unpacked. */
  archiveEntries: 100_000,
  archiveBytes: 256 * MiB,
  /** Releases that have not ended. The machine goes by both. */
  openReleases: 1_000,
  openReleasesPerNamespace: 100,
  /** Steps of a release, bytes of all of them as JSON, and entries in each list of a step's audience. */
  stepsPerRelease: 10,
  rolloutBytes: 16 * KiB,
  conditionsPerAudience: 32,
  /** How long a guarded step lasts; to the least comes the time that health checks need to fail. */
  leastStepMs: 15_000,
  mostStepMs: 7 * 86_400_000,
  releasesPerPage: 100,
  /** Consumers that the preview of a release lists for each step. */
  previewedConsumers: 1_000,
  /** Once a release record has this many admissions or pinned places, a step is refilled only if it has no canary left. */
  releaseAdmissions: 200,
  releasePins: 20_000,
  /** The leader counts the consumers of a release so often, and doubts its counts while it is younger than this. */
  judgeEveryMs: 5_000,
  youngLeaderMs: 10_000,
  /** A consumer whose watch broke off so long ago counts as failing. */
  consumerGoneMs: 15_000,
  /** A page of the audit ends with so many entries, bytes of them, or bytes that were looked through. */
  auditPageEntries: 1_000,
  auditPageBytes: 1_024 * 1_024,
  auditScanBytes: 16 * 1_024 * 1_024,
  /** Calls that wait to read the audit; one reads at a time. */
  auditReaders: 16,
  /** In one file; further ones are joined with the last. */
  auditFindings: 100,
} as const;

assert(
  limits.configValueBytes + 64 * KiB < limits.commandBytes,
  'a command must hold the largest config value and its labels',
);
assert(
  limits.bulkBytes + 3 * (limits.commentLength + limits.labelLength + limits.requestIdLength) < limits.commandBytes,
  'a command must hold the operations of a message of bulk writes and its labels',
);
assert(limits.commandBytes < limits.clientMessageBytes, 'a client message must hold the largest command');
assert(
  Math.max(limits.watchPartBytes, limits.watchMessageBytes) + limits.commandBytes < limits.clientMessageBytes,
  'a watch message may go over its bound by one revision',
);
assert(
  limits.appendBytes + limits.commandBytes + limits.entryBytes < limits.peerMessageBytes,
  'a peer message must hold an append and one oversized entry',
);
assert(
  2 * (limits.forwardBytes + limits.appendBytes + limits.commandBytes) < limits.peerQueueBytes,
  'commands on their way must leave room in the queue for what Raft has to say, also when they are sent again',
);
assert(
  limits.bulkPackets * limits.bulkBytes < limits.queueBytes,
  'what a stream of bulk writes sends ahead must have room in its queue',
);
assert(
  2 * limits.queueCommands <= limits.pendingCommands && 2 * limits.queueBytes <= limits.pendingBytes,
  'one connection must leave room for others',
);
assert(limits.logTailBytes > limits.inflightBytes, 'what is in flight should be in memory');
