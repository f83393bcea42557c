import * as z from 'zod';
import { commit, count, time } from './common.js';
import { Document, DocumentChange } from './documents.js';
import { forceParams, Release, Rollout } from './releases.js';

const users = z.array(z.string()).readonly();
const instant = z.string().min(1).optional();

export const proposing = {
  namespace: z.string(),
  changes: z
    .array(DocumentChange)
    .describe('If empty, the changes of `replaces` are proposed again for the current versions.'),
  at: instant.describe(
    'The earliest time to publish: RFC 3339 with an offset, `2027-03-01 09:00 Europe/Paris`, or `+90m`.',
  ),
  until: instant.describe('When to restore the previous values.'),
  approvals: z
    .uint32()
    .optional()
    .describe(
      'Number of approvals required. Defaults to the namespace setting, and to 1 if the proposal is not scheduled.',
    ),
  override: z.string().optional().describe('The reason for bypassing approvals.'),
  rollout: Rollout.partial().strict().optional().describe('Publish the changes as a canary release.'),
  replaces: count.optional().describe('The ID of a proposal that this one replaces. That proposal is withdrawn.'),
  again: forceParams.again,
};

const ProposedChange = z.object({
  namespace: z.string(),
  key: z.string(),
  deleted: z.boolean(),
  derived: z.boolean().describe('The document is layered on another document in the proposal.'),
  baseVersion: count.describe('The version that the change is based on. 0 if the document did not exist.'),
  version: count.describe('The version that the change was published as. 0 if it was not published.'),
  document: Document.optional().describe(
    'Included only when a single proposal is read, and only while its content is retained.',
  ),
});

export const Proposal = z
  .object({
    id: count,
    namespace: z.string(),
    state: z.enum(['WAITING', 'OUTDATED', 'TEMPORARY', 'PUBLISHED', 'EXPIRED', 'WITHDRAWN']),
    why: z.string(),
    held: z
      .boolean()
      .optional()
      .describe('A restore has stopped the schedule of this WAITING proposal, until it is resumed.'),
    rejectedBy: z.string().optional().describe('The reviewer who closed a WITHDRAWN proposal by rejecting it.'),
    changes: z.array(ProposedChange).readonly(),
    author: z.string(),
    token: z.string().optional().describe('The token or workload rule with which the author made the proposal.'),
    commit,
    comment: z.string(),
    proposedAtMs: time,
    atMs: time.optional(),
    untilMs: time.optional(),
    authors: users.describe('The authors of this proposal and of those it replaces. They cannot approve it.'),
    approvers: users,
    approvalsNeeded: count,
    override: z.string().optional(),
    rollout: Rollout.optional(),
    revision: count
      .optional()
      .describe('The revision that published the proposal. With a rollout, this is the ID of the release.'),
    releaseState: Release.shape.state.optional().describe('The state of that release, while it is retained.'),
  })
  .meta({ id: 'Proposal' });
export type Proposal = z.infer<typeof Proposal>;
