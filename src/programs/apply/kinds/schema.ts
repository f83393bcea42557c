import * as z from 'zod';
import { concurrently } from '../../../base/async/concurrently.js';
import { QuorateError } from '../../../base/errors.js';
import { limits } from '../../../base/limits.js';
import { withLineFeeds } from '../../../base/text/line-endings.js';
import { runJob } from '../../../content/work.js';
import { checkAtMost } from '../../../core/model/validate.js';
import { withoutDefaults } from '../fields.js';
import type { ResourceKind } from '../resource-kind.js';
import { checkPatternName, namespaceOf } from './names.js';

const spec = z.strictObject({
  file: z.string().min(1).describe('The path of the JSON Schema, inside the directory.'),
  skipExisting: z.boolean().optional().describe('Sets the schema after the documents, without validating them.'),
});

export interface Schema {
  readonly text: string;
  readonly skipExisting?: boolean | undefined;
}

export const schemaKind: ResourceKind<z.infer<typeof spec>, Schema> = {
  kind: 'schema',
  section: 'schemas',
  description: 'JSON Schemas by document, or by a prefix followed by *.',
  spec,
  fileFields: ['file'],
  isNamespaced: true,
  checkName: checkPatternName,
  async list({ client }, namespaces) {
    const lists = await concurrently(namespaces, (namespace) => client.config.schemas.list(namespace));
    return lists.flat().map(({ name }) => name);
  },
  read: ({ client }, names) =>
    concurrently(names, async (name) => {
      const found = await client.config.schemas.get(name);
      return [name, found && { text: withLineFeeds(found.text) }] as const;
    }),
  desired(name, { file, skipExisting }, inputs) {
    const text = inputs.file(file);
    if (text.trim() === inputs.current?.text.trim()) return inputs.current;
    checkAtMost(file, Buffer.byteLength(text), 'bytes', limits.schemaBytes);
    const result = runJob({ kind: 'misfits', input: { schema: { name, text }, documents: [] } });
    if ('reason' in result) throw new QuorateError(result.reason, `${file}: ${result.message}`);
    return { text, ...withoutDefaults({ skipExisting }) };
  },
  // A schema changes before its documents, because the old one may reject their new content. If that happens, the
  // cluster cannot check the new schema against them. The plan has done so with their final content.
  laneOf: ({ name }) => namespaceOf(name),
  steps({ name, desired }, { cluster, isStable }) {
    const { schemas } = cluster.client.config;
    if (!desired) return [{ phase: 'prepare', run: () => schemas.delete(name) }];
    const { text, skipExisting } = desired;
    const put = (dryRun: boolean) => schemas.put(name, text, { fromNowOn: skipExisting || !isStable(name), dryRun });
    return [{ phase: skipExisting ? 'finish' : 'prepare', run: () => put(false), dryRun: () => put(true) }];
  },
  describe: (name, { text, skipExisting }, save) => ({
    file: save(`schemas/${name.replace(/\*$/, 'all').slice(0, 200)}.schema.json`, text),
    skipExisting,
  }),
};
