/** Types for comparing namespaces and copying documents between them. */
import * as z from 'zod';
import { count, Merged, revision } from './common.js';
import { Proposal, proposing } from './proposals.js';
import { forceParams, Release } from './releases.js';

export const layerMode = z
  .enum(['keep', 'copy', 'flatten'])
  .optional()
  .describe(
    'How layered documents are copied: an existing one keeps its layers (`keep`, the default), gets those of the source (`copy`), or gets the merged value and no layers (`flatten`).',
  );

const ComparedVersion = z
  .object({
    version: count,
    contentType: z.string(),
    secret: z.boolean(),
    layers: z.array(z.string()).describe('The layers as `namespace/key`, lowest first.'),
    openRelease: count.optional().describe("The ID of the document's canary release in progress."),
  })
  .meta({ id: 'ComparedVersion' });

export const ComparedDocument = z
  .object({
    key: z.string(),
    state: z
      .enum(['DIFFERENT', 'ONLY_IN_SOURCE', 'ONLY_IN_TARGET', 'UNKNOWN'])
      .describe('UNKNOWN: one of the values is a secret that the caller may not read or that cannot be decrypted.'),
    source: ComparedVersion.optional(),
    target: ComparedVersion.optional(),
    differences: z.array(z.enum(['value', 'type', 'secret', 'overrides', 'layers'])),
    upToDate: z.boolean().describe('A copy would change nothing, as when the difference comes from a layer.'),
    obstacle: z
      .string()
      .optional()
      .describe('Why the caller cannot copy the document, or delete it if it is only in the target.'),
    targetIsLayer: z.boolean().optional().describe('Other documents use the target document as a layer.'),
    sourceSecrets: z
      .array(z.string())
      .optional()
      .describe('Up to 20 secrets of the source namespace to which a copy would add a reference.'),
  })
  .meta({ id: 'ComparedDocument' });
export type ComparedDocument = z.infer<typeof ComparedDocument>;

const comparedVersion = count
  .optional()
  .describe('Copy only if this is still the current version. 0 means that the document must not exist.');
const { at, until, approvals, override, rollout } = proposing;

export const copying = {
  documents: z.array(
    z.strictObject({
      key: z.string(),
      sourceVersion: comparedVersion,
      targetVersion: comparedVersion,
      delete: z.boolean().optional().describe('Delete the target document. The source document must not exist.'),
    }),
  ),
  layers: layerMode,
  rollout,
  proposal: z.strictObject({ at, until, approvals, override }).optional().describe('Submit the copy as a proposal.'),
  dryRun: z.boolean().optional().describe('Return the error that the copy would cause, without writing anything.'),
  ...forceParams,
};

export const Copied = z.object({
  revision,
  versions: z
    .array(count)
    .describe('The new version of each document. Empty for a dry run, and for a proposal that is waiting.'),
  merged: z.array(Merged).describe('The layered documents that the copy merges.'),
  release: Release.optional(),
  proposal: Proposal.optional(),
});
