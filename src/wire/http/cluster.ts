import * as z from 'zod';
import { count, revision, time } from './common.js';

const Traffic = z
  .object({
    total: count.describe('Requests since the member started. Subtract two reports to get a rate.'),
    refused: count.describe('Requests rejected with OVERLOADED since the member started.'),
  })
  .meta({ id: 'Traffic' });

export const MemberReport = z
  .object({
    atMs: time.describe('When the report was received, by the clock of the member that serves this request.'),
    role: z.enum(['leader', 'follower', 'candidate']),
    term: count,
    commitIndex: count,
    appliedIndex: count,
    revision,
    recovering: z.boolean().describe('The member has lost data and does not vote until it has caught up.'),
    steppedAside: z
      .boolean()
      .optional()
      .describe(
        'The member is out of service because of its disk, memory or clock. It does not count toward the quorum.',
      ),
    diskStalled: z
      .boolean()
      .optional()
      .describe("The member's disk is not completing writes, so it does not count toward the quorum."),
    lagging: z.boolean().optional().describe('The member hears from the leader, but does not keep up with it.'),
    unprotected: z
      .boolean()
      .optional()
      .describe('Authentication is disabled, although a new cluster with these settings would start with it.'),
    version: z.string(),
    knownLevel: count,
    startedAtMs: time,
    leadsSinceMs: time.optional(),
    diskBytes: count,
    diskFreeBytes: count.optional().describe("Free space on the member's disk."),
    memoryBytes: count.describe('Memory used by the process.'),
    dataBytes: count.describe('Data size that counts against the memory quota.'),
    syncMs: z.number().optional().describe('The 99th percentile of recent disk sync times.'),
    recentSyncMs: z.number().optional().describe("The disk's own time for a recent sync, without the member's delays."),
    cpuStarved: z.boolean().optional().describe('The member is short of CPU time.'),
    certificateEndMs: time.optional().describe("When the member's certificate expires. Absent without TLS."),
    caEndMs: time.optional().describe('When its CA expires.'),
    keys: count,
    leases: count,
    watchers: count,
    writes: Traffic,
    reads: Traffic,
    changesSent: count.describe('Changes sent to watches since the member started.'),
  })
  .meta({ id: 'MemberReport' });
export type MemberReport = z.infer<typeof MemberReport>;

export const Member = z
  .object({
    id: count,
    name: z.string(),
    clientAddress: z.string(),
    peerAddress: z.string(),
    learner: z.boolean(),
    readReplica: z.boolean().optional().describe('True for a learner that shares the clients and the health checks.'),
    state: z
      .enum(['upToDate', 'behind', 'silent', 'unknown'])
      .describe('`unknown`: the member is connected, but was too busy to respond in time.'),
    behind: count.describe('Committed entries that the member has not applied yet. 0 unless its state is `behind`.'),
    connection: z
      .enum(['open', 'refused', 'none'])
      .describe(
        'The connection from the member that serves this request. `refused`: the host is up, but the member is not running.',
      ),
    silentSinceMs: time.optional(),
    report: MemberReport.optional().describe('For an unresponsive member, the last report received, if any.'),
  })
  .meta({ id: 'Member' });
export type Member = z.infer<typeof Member>;

export const Cluster = z
  .object({
    name: z.string(),
    servedBy: z.string(),
    atMs: time,
    revision,
    compactedRevision: revision,
    level: count,
    leader: z.string().optional(),
    hasQuorum: z.boolean().describe('This member is in contact with a leader that has a quorum.'),
    voters: count,
    majority: count,
    canLose: count.describe('How many more voters can fail before writes stop.'),
    quotaBytes: count.optional(),
    quotaMember: z.string().optional().describe('The member whose quota that is.'),
    drill: z.boolean().optional().describe('True if the cluster was restored with `--drill`.'),
    exposedZnodes: count.optional().describe('Znodes whose ACLs can be bypassed, because authentication is disabled.'),
    alarms: z.array(z.object({ kind: z.string(), member: z.string(), sinceMs: time, message: z.string() })),
    members: z.array(Member),
  })
  .meta({ id: 'Cluster' });
export type Cluster = z.infer<typeof Cluster>;

export const ClusterCondition = z
  .object({
    kind: z.string().describe('Such as `freeze`, `evacuation` or `token`. Later versions may add kinds.'),
    severity: z.enum(['fault', 'warning', 'planned']),
    subject: z.string().describe('The affected member, credential, namespace or service.'),
    title: z.string(),
    message: z.string(),
    remedy: z
      .string()
      .describe('The command or the steps that end it. Empty for an alarm, whose message includes them.'),
    namespace: z.string().optional(),
    id: count.optional().describe('The ID of a release or a proposal.'),
    author: z.string().optional(),
    reason: z.string().optional().describe("The author's comment, the obstacle to a change, or the kind of an alarm."),
    affected: z
      .array(z.string())
      .optional()
      .describe('The members that have an alarm, or the services of an evacuation.'),
    sinceMs: time.optional(),
    untilMs: time.optional().describe('The end of a freeze, or the expiry of a credential.'),
  })
  .meta({ id: 'ClusterCondition' });
