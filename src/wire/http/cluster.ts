import * as z from 'zod';
import { count, revision, time } from './common.js';

const Traffic = z
  .object({
    total: count.describe('Since the member started: a rate is the difference of two reports.'),
    refused: count.describe('With OVERLOADED, since the member started.'),
  })
  .meta({ id: 'Traffic' });

export const MemberReport = z
  .object({
    atMs: time.describe('When it was heard, by the clock of the member that asked.'),
    role: z.enum(['leader', 'follower', 'candidate']),
    term: count,
    commitIndex: count,
    appliedIndex: count,
    revision,
    recovering: z.boolean().describe('It lost its data, and does not vote until it has caught up.'),
    version: z.string(),
    knownLevel: count,
    startedAtMs: time,
    leadsSinceMs: time.optional(),
    diskBytes: count,
    memoryBytes: count.describe('Of the process.'),
    dataBytes: count.describe('What counts against the quota.'),
    syncMs: z.number().optional().describe('99 % of its recent syncs took at most this.'),
    keys: count,
    leases: count,
    watchers: count,
    writes: Traffic,
    reads: Traffic,
    changesSent: count.describe('To watches, since the member started.'),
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
    state: z
      .enum(['upToDate', 'behind', 'silent', 'unknown'])
      .describe('`unknown`: connected, but members cannot be asked before `quorate cluster upgrade`.'),
    behind: count.describe('Committed entries that it has yet to apply; 0 unless its state is `behind`.'),
    connection: z
      .enum(['open', 'refused', 'none'])
      .describe('From the member that asked. `refused`: its machine answers, the member does not run.'),
    silentSinceMs: time.optional(),
    report: MemberReport.optional().describe('Of a silent member, the last that was heard, if any.'),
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
    hasQuorum: z.boolean().describe('This member is in touch with a leader that a majority follows.'),
    voters: count,
    majority: count,
    canLose: count.describe('Further voters that may fail before nothing can be written.'),
    quotaBytes: count.optional(),
    alarms: z.array(z.object({ kind: z.string(), member: z.string(), sinceMs: time, message: z.string() })),
    members: z.array(Member),
  })
  .meta({ id: 'Cluster' });
export type Cluster = z.infer<typeof Cluster>;
