import * as z from 'zod';
import { author, commit, count, revision, time, writeParams } from './common.js';

const text = z.string().optional();
const flag = z.boolean().optional();

export const undoing = {
  dryRun: flag.describe('Return the plan without changing anything.'),
  ifPlan: text.describe('The `token` of a dry run. The request fails if the plan is no longer the same.'),
  partial: flag.describe('Skip the steps that are `blocked`.'),
  force: flag.describe(
    'Also take the steps that have `changedSince`. For a service, also skip the trial of changed health checks and the minimum of usable instances.',
  ),
  override: text.describe('A reason to bypass the freeze, release policy or review that blocks a step.'),
  comment: text,
  author,
  commit,
  ...writeParams,
};

export const UndoStep = z
  .object({
    kind: z.enum(['document', 'release', 'settings', 'status', 'weight', 'schema', 'policy']),
    namespace: z.string(),
    name: z
      .string()
      .describe("The document's key, the service's name or the pattern. For a release, one of its documents."),
    instance: text,
    release: count.optional(),
    action: z
      .enum(['restore', 'recreate', 'delete', 'merge', 'abort', 'none'])
      .describe('With `merge`, the document changes because one of its layers does.'),
    fromVersion: count.optional().describe("The document's current version. Absent if it does not exist."),
    toVersion: count.optional().describe('The version that it returns to. Absent if it will not exist.'),
    summary: z.string(),
    blocked: text.describe('Why the step is impossible.'),
    changedSince: text.describe('The later change that the step would discard too.'),
    directory: text.describe('The directory that manages this with `quorate apply`.'),
    warnings: z.array(z.string()).readonly(),
    recentRollback: text.describe('Set if it was rolled back or undone within the last hour. It says by whom.'),
    fromText: text.describe("A schema's current text."),
    toText: text.describe('The text that the schema returns to.'),
    remerged: flag.describe("The document's new value is a new merge of its layers, and not the value of `toVersion`."),
    mergedText: text.describe('That value. Set only in a dry run, until the values of the plan total 1 MiB.'),
  })
  .meta({ id: 'UndoStep' });
export type UndoStep = z.infer<typeof UndoStep>;

const LeftEntry = z
  .object({
    id: count,
    summary: z.string(),
    undoable: z.boolean().describe('False if nobody can undo it.'),
    remedy: z.string().describe('The command that undoes it, or why there is none.'),
  })
  .meta({ id: 'LeftEntry' });

export const UndoPlan = z
  .object({
    revision,
    applied: z.boolean().describe('False for a dry run, and if there was nothing to do.'),
    steps: z.array(UndoStep).readonly(),
    warnings: z.array(z.string()).readonly(),
    revisions: count.describe('The number of revisions that the steps take. With one, the undo is atomic.'),
    token: z.string().describe('Identifies the steps, for `ifPlan`.'),
    toMs: time.optional().describe('The time that `to` stands for.'),
    left: z
      .array(LeftEntry)
      .readonly()
      .optional()
      .describe("The entries that stay in effect: the rest of the entry's group, or those since `to`."),
    moreLeft: count.optional().describe('The number of such entries that `left` has no room for.'),
    restOfChange: count
      .optional()
      .describe(
        'The number of other entries of the same change that can be undone. The steps include them only with `whole`.',
      ),
  })
  .meta({ id: 'UndoPlan' });
export type UndoPlan = z.infer<typeof UndoPlan>;
