import { since } from '../../../base/levels.js';
import { need } from '../../model/grant.js';
import { type NamespaceSettings, namespaceKey } from '../../model/namespace-settings.js';
import { checkApprovals } from '../config/review.js';
import { failure } from '../failure.js';
import { asJson, type CommandType, isLive } from './command-type.js';

/** Stored in the log as JSON, so the field names are part of the log format. */
export interface PutNamespaceCommand {
  readonly kind: 'putNamespace';
  readonly namespace: string;
  /** The settings to change. Omitted settings keep their values. */
  readonly change: Partial<NamespaceSettings>;
}

export const putNamespace: CommandType<'putNamespace', PutNamespaceCommand> = {
  ...asJson,
  missingPermission: () => need.admin,
  apply(parts, { namespace, change }) {
    const { keys, rules, level } = parts;
    if (level < levelFor(change))
      return failure('LEVEL_NOT_KNOWN', 'settings of namespaces need all members to know them');
    const error = change.approvals !== undefined && checkApprovals(parts, namespace, change.approvals);
    if (error) return error;
    rules.write(namespaceKey(namespace), Buffer.from(JSON.stringify({ ...rules.settingsOf(namespace), ...change })));
    keys.commit();
    return { kind: 'configPublish', versions: [] };
  },
  growth: ({ keys }, { namespace }) => (isLive(keys, namespaceKey(namespace)) ? 'change' : 'new'),
};

export function levelFor({ approvals, merge }: PutNamespaceCommand['change']): number {
  if (merge !== undefined) return since.springMerge;
  return approvals === undefined ? since.schemas : since.proposals;
}
