/** Limits on canary releases and proposals. */
import { KiB, MiB } from './units.js';

export const releaseLimits = {
  /**
   * Maximum open and closed proposals per namespace, and how long after a version is replaced a rollback to it needs no
   * review. The state machine enforces all three.
   */
  openProposals: 1_000,
  endedProposals: 1_000,
  freeRollbackMs: 24 * 3_600_000,
  /** Maximum approvals that a namespace or proposal can require. */
  approvals: 10,
  scheduleAheadMs: 366 * 24 * 3_600_000,
  /** Maximum active releases per cluster and per namespace. The state machine enforces both. */
  openReleases: 1_000,
  openReleasesPerNamespace: 100,
  /**
   * Maximum steps per release, total size of the steps as JSON, and entries in each list of a step's targeting
   * conditions.
   */
  stepsPerRelease: 10,
  rolloutBytes: 16 * KiB,
  conditionsPerAudience: 32,
  /**
   * Allowed duration of a step with canary analysis. The time that health checks need to fail is added to the minimum.
   */
  minStepMs: 15_000,
  maxStepMs: 7 * 86_400_000,
  releasesPerPage: 100,
  /** Consumers that the preview of a release lists for each step. */
  previewedConsumers: 1_000,
  /** Readers without canary protection that a preview lists. */
  previewedReaders: 100,
  /** A member's report of who reads which documents: the documents, and the pairs of a reader and a document. */
  surveyedDocuments: 20_000,
  surveyedPairs: 20_000_000,
  /** The protection table: its rows, the documents that a row lists, and the namespaces whose consumers it examines. */
  protectionRows: 2_000,
  protectionDocuments: 20,
  protectionNamespaces: 200,
  /** The list of a release's candidates: consumers, and labels or values of one label. */
  listedCandidates: 200,
  candidateLabels: 50,
  /** The size of the identities that one member reports for that list. */
  candidateCharacters: 4 * MiB,
  /**
   * Once a release record holds this many canary selections or individually listed canaries, a step gets more canaries
   * only if it has none left.
   */
  releaseAdmissions: 200,
  releasePins: 20_000,
  /** Interval at which the leader collects a release's consumers for canary analysis. */
  analysisIntervalMs: 5_000,
  /** How long it waits for a member's consumers. A missing reply casts doubt on a failure, and so costs a retry. */
  analysisQueryMs: 3_000,
  /** A new leader treats its consumer counts as unreliable for this long. */
  leaderWarmupMs: 10_000,
  /** A consumer whose watch has been disconnected for this long counts as failing. */
  consumerGoneMs: 15_000,
  /** A consumer that restarts this often within `crashLoopMs`, without shutting down in order, counts as failing. */
  crashLoopRestarts: 3,
  crashLoopMs: 120_000,
  /** The longest time that a release step waits for a Consul check, a readiness probe or a PromQL range to react. */
  signalDelayMs: 300_000,
  /** A consumer that has not passed its readiness probe by then counts as failing. Kubernetes' progress deadline. */
  startupDeadlineMs: 600_000,
  /** A canary that has stopped keeps its slot for this long, which is systemd's default time for a start. */
  restartGraceMs: 90_000,
  /** A file sync gives a program this long to come back with the last good files, before it tries the newest ones. */
  programRecoveryMs: 30_000,
  /** The longest run of a job, and the longest time that a step waits for one. */
  jobRunMs: 300_000,
  jobWaitMs: 600_000,
  /** The consumers whose recent exits one member reports for a release. */
  exitHistoriesPerRelease: 500,
  /** How canary analysis attributes a failure, after it has suspended the release. */
  incidents: {
    /** The time that other consumers get to show the same failure. */
    attributionMs: 10_000,
    /** A failure is prompt if it shows within this time after the delivery, or as soon as checks can show it. */
    promptFailureMs: 25_000,
    /** A canary may be slow for this long after its start, while its caches are cold. */
    warmupMs: 120_000,
    /** Failures and releases this close to a canary's failure can explain it. */
    concurrentFailureMs: 60_000,
    /** The time that a canary gets to recover with the stable version. Kubernetes' longest restart delay. */
    recoveryMs: 300_000,
    /** It must then work for this long before a retry. */
    quietMs: 30_000,
    /** A release is rolled back once a failure has come back this often, whatever else could explain it. */
    maxRepeats: 2,
    /**
     * A Eureka client reports DOWN when its shutdown begins, and deregisters when it ends. Spring Boot waits up to 30 s for
     * requests in between, and the client itself 3 s.
     */
    eurekaShutdownMs: 40_000,
    /** How many suspensions of a step such shutdowns can explain. A supervisor may be stopping the canaries that fail. */
    maxShutdowns: 5,
  },
  /** The services whose request counts a release adds up. The counts of the others cover only the last window. */
  rememberedServices: 200,
  /** VictoriaMetrics rejects longer queries by default. */
  prometheusQueryBytes: 16 * KiB,
  /** Maximum PromQL conditions in a release request or policy, and the maximum length of each. */
  releaseConditions: 10,
  releaseConditionLength: 2_000,
  /** The timeout of a query to Prometheus, and the maximum size of its response. */
  prometheusTimeoutMs: 3_000,
  prometheusResponseBytes: 1 * MiB,
  /** Maximum release policies in a namespace. */
  releasePolicies: 32,
  /** Maximum time from now to the end of a freeze. */
  freezeMs: 90 * 24 * 3_600_000,
  /** Maximum documents that one undo changes. */
  documentsPerUndo: 10_000,
} as const;
