/** The format of `quorate.yaml`, for validation and as a JSON Schema for editors. */
import * as z from 'zod';
import { mergeRules } from '../../base/documents/merge-rules.js';
import { limits } from '../../base/limits.js';
import { checkConfigKey, checkNamespace } from '../../core/model/validate.js';
import { documentName } from '../../terminal/parse.js';
import { secretSource, texts } from './fields.js';
import { resourceKinds } from './kinds/all.js';
import type { ResourceKind } from './resource-kind.js';

export const manifestFile = 'quorate.yaml';
export const documentsFolder = 'documents';
export const schemaFile = 'quorate.schema.json';

export const documentSpec = z.strictObject({
  layers: texts
    .min(1)
    .max(limits.layersPerDocument)
    .optional()
    .describe("Lowest first. The file holds the document's own values."),
  merge: z.enum(mergeRules).optional().describe("Default: the namespace's merge rules."),
  contentType: z.string().optional().describe("Default: inferred from the key's extension."),
  secret: secretSource.optional().describe('Makes the document a secret, with the value from here instead of a file.'),
  file: z
    .string()
    .min(1)
    .optional()
    .describe(`A path inside the directory. Default: ${documentsFolder}/NAMESPACE/KEY.`),
  verbatim: z.boolean().optional().describe('Publishes the exact bytes, without checking their encoding or syntax.'),
});
export type DocumentSpec = z.infer<typeof documentSpec>;

export type Section = Pick<ResourceKind, 'kind' | 'section' | 'description' | 'spec' | 'checkName'>;

export const documentSection: Section = {
  kind: 'document',
  section: 'documents',
  description: `Options of documents by namespace/key. A file in ${documentsFolder}/ needs no entry.`,
  spec: documentSpec,
  checkName(name) {
    const { namespace, key } = documentName(name);
    checkNamespace(namespace);
    checkConfigKey(key);
  },
};

export const sections: readonly Section[] = [documentSection, ...resourceKinds];

export const header = {
  name: z.string().optional().describe(`Identifies the directory in the cluster. Required in ${manifestFile}.`),
  cluster: z.string().optional().describe('Rejects a cluster with any other name.'),
  onDrift: z
    .enum(['overwrite', 'stop'])
    .optional()
    .describe('What an apply does if it would undo a change that someone else has made. Default: stop.'),
};

export function manifestJsonSchema(): string {
  const shape = sections.map(({ section, spec, description }) => [
    section,
    z.record(z.string(), spec.nullable()).nullish().describe(description),
  ]);
  const manifest = z.strictObject({ ...header, ...Object.fromEntries(shape) }).meta({ title: manifestFile });
  return `${JSON.stringify(z.toJSONSchema(manifest, { target: 'draft-7', io: 'input' }), undefined, 2)}\n`;
}
