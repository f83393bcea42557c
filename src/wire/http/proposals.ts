import * as z from 'zod';
import { count, time } from './common.js';
import { Document, DocumentChange } from './documents.js';
import { insisting, Rollout } from './releases.js';

const users = z.array(z.string()).readonly();
const instant = z.string().min(1).optional();

export const proposing = {
  namespace: z.string(),
  changes: z.array(DocumentChange).describe('None: those of `replaces`, for the documents as they are now.'),
  at: instant.describe('Not before: RFC 3339 with an offset, `2027-03-01 09:00 Europe/Paris`, or `+90m`.'),
  until: instant.describe('Then the values from before come back.'),
  approvals: z.uint32().optional().describe('By default what the namespace asks for, and 1 if it has no time.'),
  override: z.string().optional().describe('A reason to go without approvals.'),
  rollout: Rollout.partial().strict().optional().describe('It begins a release.'),
  replaces: count.optional().describe('A proposal that is withdrawn for this one.'),
  again: insisting.again,
};

const ProposedChange = z.object({
  namespace: z.string(),
  key: z.string(),
  deleted: z.boolean(),
  derived: z.boolean().describe('It builds on another of the documents.'),
  baseVersion: count.describe('The version that it was made for; 0: there was none.'),
  version: count.describe('That it was published as; 0: none.'),
  document: Document.optional().describe('Only where one proposal is read, and as long as it is kept.'),
});

export const Proposal = z
  .object({
    id: count,
    namespace: z.string(),
    state: z.enum(['WAITING', 'OUTDATED', 'TEMPORARY', 'PUBLISHED', 'EXPIRED', 'WITHDRAWN']),
    why: z.string(),
    changes: z.array(ProposedChange).readonly(),
    author: z.string(),
    comment: z.string(),
    proposedAtMs: time,
    atMs: time.optional(),
    untilMs: time.optional(),
    authors: users.describe('Who has made it or those that it replaces: they cannot approve it.'),
    approvers: users,
    approvalsNeeded: count,
    override: z.string().optional(),
    rollout: Rollout.optional(),
    revision: count.optional().describe('That published it; with a rollout, the id of the release.'),
  })
  .meta({ id: 'Proposal' });
export type Proposal = z.infer<typeof Proposal>;
