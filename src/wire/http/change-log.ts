import * as z from 'zod';
import { count, revision, silent, time } from './common.js';
import { ServiceName } from './services.js';

export const ChangeEntry = z
  .object({
    id: count.describe('Increases with every entry.'),
    revision,
    atMs: time,
    kind: z.string().describe('Such as `document`, `settings` or `outage`. Later versions may add kinds.'),
    action: z.string().describe('What happened, such as `published` or `rolled_back`; see docs/reference/changes.md.'),
    namespace: z.string(),
    service: z.string().describe('Empty unless the entry is about a service.'),
    instance: z.string().describe('Empty unless the entry is about one instance.'),
    documents: z
      .array(
        z.object({
          key: z.string(),
          version: count,
          previousVersion: count.describe('The stable version before the change, or 0 if the document did not exist.'),
          deleted: z.boolean(),
          secret: z.boolean().describe('One of the two versions is a secret.'),
        }),
      )
      .describe('One document, or those of a release. Compare the two versions to get the diff.'),
    release: count.describe('The ID of the release, or 0.'),
    summary: z.string().describe('The change in one line, without its author and reason.'),
    author: z.string().describe('The name that the caller stated; may be empty.'),
    user: z.string().describe('The authenticated user; empty if there was none.'),
    automatic: z.boolean().describe('No person made the change: the cluster or an instance did.'),
    reason: z.string().describe('The comment or reason; may be empty.'),
    commit: z.string().describe('The Git commit; may be empty.'),
    fields: z
      .array(z.object({ name: z.string(), before: z.string(), after: z.string() }))
      .describe('The settings that changed. A value is empty if it was not set. Credentials are hidden.'),
    undoable: z.boolean().describe('Entries like this one can be undone, and the caller has the permission.'),
    group: z.string().describe('An opaque ID that the entries of one change share.'),
    groupSize: count.describe('The number of entries of the group that the caller may read.'),
    commitAuthor: z.string().describe('The author of the Git commit; may be empty.'),
    subject: z.string().describe('The subject of the Git commit. Empty unless the caller may read the whole change.'),
    layer: z.string().describe('The layer that changed the document, if the caller may read it; otherwise empty.'),
    undoneBy: count.describe('The ID of the entry that has undone this one, or 0.'),
    isUndo: z
      .boolean()
      .describe('The entry returns something to an earlier state, by an undo, a rollback or an abort.'),
    name: z
      .string()
      .describe('The pattern of a schema, or the name of a user, role, member or the like; may be empty.'),
    override: z.string().describe('The reason for bypassing a freeze or a release policy; may be empty.'),
    schema: z
      .object({ before: z.string(), after: z.string() })
      .optional()
      .describe('The texts of a changed schema. Each is empty if there was none.'),
  })
  .meta({ id: 'ChangeEntry' });
export type ChangeEntry = z.infer<typeof ChangeEntry>;

export const CandidateChange = z
  .object({
    relation: z
      .string()
      .describe(
        '`service`: the service itself changed. `reads`: it reads the document. `name`: the document is named after it. `quota`: a quota covers it. `access`: a revoked grant covered it.',
      ),
    role: z
      .string()
      .describe(
        'From the likeliest cause: `earlier` (it preceded the incident), `later`, `symptom` (instances left by themselves) or `response` (an undo or a drain during the incident).',
      ),
    change: ChangeEntry,
  })
  .meta({ id: 'CandidateChange' });
export type CandidateChange = z.infer<typeof CandidateChange>;

export const Degradation = ServiceName.extend({
  sinceMs: time.describe('When the service became degraded.'),
  usableBefore: count,
  usable: count,
  instances: count,
  removed: z
    .boolean()
    .optional()
    .describe('True if all instances were drained or deregistered, and none failed. Such services are listed last.'),
  candidates: z
    .array(CandidateChange)
    .describe(
      'Up to 5 changes from shortly before and during the incident, the newest first. They are not necessarily the cause.',
    ),
}).meta({ id: 'Degradation' });
export type Degradation = z.infer<typeof Degradation>;

export const UsablePoint = z.object({
  atMs: time,
  usable: count.describe('Instances that are UP and PASSING.'),
  failing: count.describe('Instances that fail a check, report DOWN or are suspect.'),
  instances: count,
});
export type UsablePoint = z.infer<typeof UsablePoint>;

export const ServiceTrend = z
  .object({
    revision,
    points: z
      .array(UsablePoint)
      .describe(
        'Oldest first. Each holds until the next. The first may precede `sinceMs`, and the last is the present.',
      ),
    changes: z.array(ChangeEntry).describe('Up to 100 entries of the service and its documents, newest first.'),
    degradation: Degradation.optional().describe('Present while the service is degraded.'),
    silent,
  })
  .meta({ id: 'ServiceTrend' });
export type ServiceTrend = z.infer<typeof ServiceTrend>;
