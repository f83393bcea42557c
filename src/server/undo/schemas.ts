/** Plans the undo of changes to a schema. */
import { asBuffer } from '../../base/bytes.js';
import { QuorateError } from '../../base/errors.js';
import { currentVersion } from '../../core/machine/kv/range-query.js';
import type { SchemaChange } from '../../core/model/change-entry.js';
import { type DocumentName, fullName } from '../../core/model/config-keys.js';
import { coveredBy, schemaKey } from '../../core/model/config-schema.js';
import type { Call } from '../call/call.js';
import { type SchemaText, violationsOf } from '../config/set-schema.js';
import {
  type Entries,
  type FreezeTerms,
  noPlan,
  type Plan,
  planOf,
  requiring,
  type Step,
  undoing,
  withOwner,
} from './plan.js';

/** @param restored the documents that the same undo restores afterward */
export async function planSchema<Res>(
  call: Call<Res>,
  entries: Entries<SchemaChange>,
  restored: readonly DocumentName[],
  terms: FreezeTerms,
): Promise<Plan> {
  const [{ namespace, pattern, before: text }] = entries;
  const record = currentVersion(call.machine, schemaKey(namespace, pattern));
  const now = record && asBuffer(record.value).toString();
  if (now === text) return noPlan;
  const permission = coveredBy('write', { namespace, pattern });
  const validates = text !== undefined && call.permissions.allows(permission);
  const step: Step = {
    kind: 'schema',
    namespace,
    name: pattern,
    action: text === undefined ? 'delete' : record ? 'restore' : 'recreate',
    summary: text === undefined ? 'delete the schema, because it did not exist then' : 'restore the earlier schema',
    changedSince: now === entries.at(-1)?.after ? undefined : `the schema has been ${record ? 'set' : 'deleted'} since`,
    replaces: record?.modRevision,
    fromText: now,
    toText: text,
    warnings: validates ? await mismatches(call, { namespace, pattern, text }, restored) : [],
  };
  const ifRevision = record?.modRevision ?? 0;
  return planOf(
    requiring(call, permission, withOwner(call, { kind: 'schema', name: `${namespace}/${pattern}` }, step)),
    undoing(call, entries, () => ({ kind: 'putSchema', namespace, pattern, text, ...terms, ifRevision })),
  );
}

/**
 * A mismatch is only a warning. The current schema may block the undo of the documents, so if they blocked the undo of
 * the schema, neither could go first.
 */
async function mismatches<Res>(
  call: Call<Res>,
  schema: SchemaText,
  restored: readonly DocumentName[],
): Promise<string[]> {
  const skipped = new Set(restored.map(fullName));
  try {
    const violations = await violationsOf(call, schema, (name) => skipped.has(fullName(name)));
    return violations.length > 0
      ? [`these documents do not match it, so undo or fix them next: ${violations.join('; ')}`]
      : [];
  } catch (error) {
    if (error instanceof QuorateError) return [`the documents could not be validated against it: ${error.message}`];
    throw error;
  }
}
