import type { Key, Revision } from '../../../base/ids.js';
import { since } from '../../../base/levels.js';
import { limits } from '../../../base/limits.js';
import { prefixRange } from '../../../base/ranges.js';
import { coveredBy, coveredKeys, type SchemaName, schemaKey } from '../../model/config-schema.js';
import { PROPOSAL_ROOT } from '../../model/proposal.js';
import { releasePrefix } from '../../model/release.js';
import { stale } from '../config/staleness.js';
import { failure } from '../failure.js';
import { lastChangeIn } from '../kv/range.js';
import type { Parts } from '../parts.js';
import type { ErrorResult } from '../types.js';
import { asJson, type CommandType, isLive } from './command-type.js';

/** The log has it as JSON: the names of the fields are part of the format. */
export interface PutSchemaCommand extends SchemaName {
  readonly kind: 'putSchema';
  /** Undefined: it is deleted. */
  readonly text?: string | undefined;
  /** All that it covers did fit at this revision. Undefined: it is for what comes from now on. */
  readonly checkedAt?: Revision | undefined;
}

export const putSchema: CommandType<'putSchema', PutSchemaCommand> = {
  ...asJson,
  lacks: (rights, command) => rights.lacks(coveredBy('write', command)),
  apply(parts, command) {
    const { namespace, pattern, text } = command;
    const refused = check(parts, command);
    if (refused !== undefined) return refused;
    parts.rules.write(schemaKey(namespace, pattern), text === undefined ? undefined : Buffer.from(text));
    parts.keys.commit();
    return { kind: 'configPublish', versions: [] };
  },
  growth({ keys }, { namespace, pattern, text }) {
    if (text === undefined) return 'none';
    return isLive(keys, schemaKey(namespace, pattern)) ? 'change' : 'new';
  },
};

export function schemaNotFound({ namespace, pattern }: SchemaName): ErrorResult {
  return failure('SCHEMA_NOT_FOUND', `there is no schema ${namespace}/${pattern}`, { namespace, pattern });
}

function check({ keys, rules, level }: Parts, command: PutSchemaCommand): ErrorResult | undefined {
  const { namespace, pattern, text, checkedAt } = command;
  if (level < since.schemas) return failure('LEVEL_NOT_KNOWN', 'schemas need all members to know them');
  const exists = isLive(keys, schemaKey(namespace, pattern));
  if (text === undefined) return exists ? undefined : schemaNotFound(command);
  if (!exists && rules.schemasIn(namespace).length >= limits.schemasPerNamespace)
    return failure('SCHEMA_INVALID', `${namespace} has ${limits.schemasPerNamespace} schemas, which is the most`);
  if (checkedAt !== undefined && rangesOf(command).some((range) => lastChangeIn(keys, range) > checkedAt))
    return stale(
      `what ${namespace}/${pattern} covers keeps changing: set it with --from-now-on, then check with --dry-run`,
    );
  return undefined;
}

/** Where contents come from that must fit. A proposal for a layer has documents of other namespaces, too. */
function rangesOf(name: SchemaName): { readonly key: Key; readonly end: Key }[] {
  return [coveredKeys(name), prefixRange(releasePrefix(name.namespace)), prefixRange(PROPOSAL_ROOT as Key)];
}
