import * as z from 'zod';
import { count } from './common.js';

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
});
export type NamespaceContents = z.infer<typeof NamespaceContents>;
