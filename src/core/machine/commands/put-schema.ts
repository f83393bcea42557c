import type { Key, Revision } from '../../../base/ids.js';
import { limits } from '../../../base/limits.js';
import { prefixRange } from '../../../base/ranges.js';
import { coveredBy, coveredKeys, type SchemaName, schemaKey } from '../../model/config-schema.js';
import { message } from '../../model/messages/message.js';
import { PROPOSAL_ROOT } from '../../model/proposal.js';
import { releasePrefix } from '../../model/releases/release.js';
import { undoOfPolicy } from '../changes/undo-rules.js';
import { checkUnchanged, staleError } from '../config/staleness.js';
import { failure, levelTooLow } from '../failure.js';
import { scopes } from '../gate.js';
import { lastChangeIn } from '../kv/range.js';
import type { Parts } from '../parts.js';
import { checkPutQuota } from '../quotas/demand.js';
import { replaySince } from '../replay-levels.js';
import type { ErrorResult } from '../types.js';
import { asJson, type CommandType, isLive } from './command-type.js';

/** Stored in the log as JSON, so the field names are part of the log format. */
export interface PutSchemaCommand extends SchemaName {
  readonly kind: 'putSchema';
  /** The schema text, or undefined to delete the schema. */
  readonly text?: string | undefined;
  /** The revision at which all matching documents were validated. If undefined, existing documents were not checked. */
  readonly checkedAt?: Revision | undefined;
  /** The revision that the schema must still have, or 0 for none. */
  readonly ifRevision?: number | undefined;
  /** Set if the command restores an earlier state, which a freeze allows. */
  readonly rollback?: true | undefined;
  /** Set with `rollback` if it is only allowed as an override. It has the reason, for the timeline and the audit log. */
  readonly override?: string | undefined;
}

export const putSchema: CommandType<'putSchema', PutSchemaCommand> = {
  ...asJson,
  missingPermission: (permissions, command) => permissions.missing(coveredBy('write', command)),
  validate: (parts, command) =>
    checkUnchanged(parts, schemaKey(command.namespace, command.pattern), command.ifRevision) ??
    checkSchema(parts, command),
  scope: (_parts, command) => (command.rollback ? scopes.rollback : scopes.ordinary([command])),
  timeline: { entries: ['policy'] },
  undo: undoOfPolicy,
  apply(parts, command) {
    const { namespace, pattern, text } = command;
    const key = schemaKey(namespace, pattern);
    const value = text === undefined ? undefined : Buffer.from(text);
    const error = value && checkPutQuota(parts, key, value.length);
    if (error !== undefined) return error;
    parts.rules.write(key, value);
    parts.keys.commit();
    return { kind: 'configPublish', versions: [] };
  },
  growth({ keys }, { namespace, pattern, text }) {
    if (text === undefined) return 'none';
    return isLive(keys, schemaKey(namespace, pattern)) ? 'change' : 'new';
  },
};

export function schemaNotFound({ namespace, pattern }: SchemaName): ErrorResult {
  return failure('SCHEMA_NOT_FOUND', message('schemaNotFound', namespace, pattern), { namespace, pattern });
}

function checkSchema({ keys, rules, level }: Parts, command: PutSchemaCommand): ErrorResult | undefined {
  const { namespace, pattern, text, checkedAt } = command;
  if (level < replaySince.schemas) return levelTooLow('schemas need all members to know them');
  const exists = isLive(keys, schemaKey(namespace, pattern));
  if (text === undefined) return exists ? undefined : schemaNotFound(command);
  if (!exists && rules.schemasIn(namespace).length >= limits.schemasPerNamespace)
    return failure('SCHEMA_INVALID', message('tooManySchemas', namespace, limits.schemasPerNamespace));
  if (checkedAt !== undefined && rangesOf(command).some((range) => lastChangeIn(keys, range) > checkedAt))
    return staleError(message('documentsKeepChanging', namespace, pattern));
  return undefined;
}

/**
 * The key ranges with content that must satisfy the schema. Includes the proposals of all namespaces, because a
 * proposal that changes a layer also changes documents in other namespaces.
 */
function rangesOf(name: SchemaName): { readonly key: Key; readonly end: Key }[] {
  return [coveredKeys(name), prefixRange(releasePrefix(name.namespace)), prefixRange(PROPOSAL_ROOT as Key)];
}
