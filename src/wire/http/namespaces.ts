import * as z from 'zod';
import { count } from './common.js';

const RemovedAccess = z.object({
  kind: z.string().describe('`grant` for a role, `token` for a token or workload rule, or `webhook`.'),
  name: z.string(),
  user: z.string().describe("A token's user, or empty."),
  description: z.string(),
});
export type RemovedAccess = z.infer<typeof RemovedAccess>;

export const NamespaceContents = z.object({
  exists: z.boolean().describe('False if nothing is stored for the namespace.'),
  documents: count.describe('The documents that are not deleted.'),
  deletedDocuments: count,
  versions: count.describe('The versions in the histories of all documents.'),
  services: count.describe('The services that have settings.'),
  schemas: count,
  policies: count,
  requiresReview: z.boolean(),
  openProposals: count,
  quotas: count,
  directories: z.array(z.string()).describe('The directories of `quorate apply` that manage nothing else.'),
  access: z.array(RemovedAccess).describe('The roles, tokens and webhooks that lose the namespace.'),
});
export type NamespaceContents = z.infer<typeof NamespaceContents>;
