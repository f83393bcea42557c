import { limits } from '../../../base/limits.js';
import { need } from '../../model/grant.js';
import { message } from '../../model/messages/message.js';
import { type NamespaceSettings, namespaceKey } from '../../model/namespace-settings.js';
import type { Freeze, ReleasePolicy, ReleaseRules } from '../../model/releases/policy.js';
import { undoOfPolicy } from '../changes/undo-rules.js';
import { callingUser } from '../config/attribution.js';
import { checkApprovals } from '../config/review.js';
import { checkUnchanged } from '../config/staleness.js';
import { failure, levelTooLow } from '../failure.js';
import { scopes } from '../gate.js';
import type { Parts } from '../parts.js';
import { replaySince } from '../replay-levels.js';
import type { ErrorResult } from '../types.js';
import { asJson, type CommandType, isLive } from './command-type.js';

/** Stored in the log as JSON, so the field names are part of the log format. */
export interface PutNamespaceCommand {
  readonly kind: 'putNamespace';
  readonly namespace: string;
  /** The settings to change. Omitted settings keep their values. */
  readonly change: Partial<Omit<NamespaceSettings, 'policies' | 'freeze'>>;
  /** Replaces one release policy, or deletes it if `rules` is absent. */
  readonly policy?: { readonly pattern: string; readonly rules?: ReleaseRules | undefined };
  /** Starts or replaces the freeze. Null ends it. */
  readonly freeze?: Omit<Freeze, 'sinceMs'> | null;
  /** The revision that the namespace's record must still have, or 0 for none. */
  readonly ifRevision?: number | undefined;
}

export const putNamespace: CommandType<'putNamespace', PutNamespaceCommand> = {
  ...asJson,
  missingPermission: () => need.admin,
  validate: (parts, { namespace, ifRevision }) => checkUnchanged(parts, namespaceKey(namespace), ifRevision),
  scope: scopes.exempt('administrators set the rules, including the freeze'),
  timeline: { entries: ['policy', 'freeze'] },
  undo: { ...undoOfPolicy, freeze: () => 'use "quorate config freeze" or "quorate config unfreeze"' },
  apply(parts, command) {
    const { namespace, change, policy, freeze } = command;
    const { keys, rules, level } = parts;
    if (level < levelFor(command)) return levelTooLow('settings of namespaces need all members to know them');
    const error = change.approvals !== undefined && checkApprovals(parts, namespace, change.approvals);
    if (error) return error;
    if (freeze === null && !rules.freezeOf(namespace, parts.wallMs))
      return failure('POLICY_NOT_FOUND', message('notFrozen', namespace), { namespace });
    const settings = { ...rules.settingsOf(namespace), ...change };
    if (freeze !== undefined) settings.freeze = freeze ? storedFreeze(parts, namespace, freeze) : undefined;
    const policies = policy && withPolicy(settings.policies ?? [], namespace, policy);
    if (policies && !Array.isArray(policies)) return policies;
    const record: NamespaceSettings = policies ? { ...settings, policies } : settings;
    rules.write(namespaceKey(namespace), Buffer.from(JSON.stringify(record)));
    keys.commit();
    return { kind: 'configPublish', versions: [] };
  },
  growth: ({ keys }, { namespace }) => (isLive(keys, namespaceKey(namespace)) ? 'change' : 'new'),
};

function levelFor({ change: { approvals, merge }, policy, freeze }: PutNamespaceCommand): number {
  if (freeze !== undefined) return replaySince.freezes;
  if (policy) return replaySince.releaseEvidence;
  if (merge !== undefined) return replaySince.springMerge;
  return approvals === undefined ? replaySince.schemas : replaySince.proposals;
}

/** A freeze that replaces another keeps its start. */
function storedFreeze(parts: Parts, namespace: string, { reason, author, untilMs }: Omit<Freeze, 'sinceMs'>): Freeze {
  const sinceMs = parts.rules.freezeOf(namespace, parts.wallMs)?.sinceMs ?? parts.wallMs;
  return { reason, author: callingUser(parts) ?? author, sinceMs, untilMs };
}

function withPolicy(
  policies: readonly ReleasePolicy[],
  namespace: string,
  { pattern, rules }: NonNullable<PutNamespaceCommand['policy']>,
): ReleasePolicy[] | ErrorResult {
  const others = policies.filter((each) => each.pattern !== pattern);
  if (!rules)
    return others.length < policies.length
      ? others
      : failure('POLICY_NOT_FOUND', message('policyNotFound', namespace, pattern), { namespace });
  if (others.length >= limits.releasePolicies)
    return failure('INVALID_FIELD', message('tooManyPolicies', namespace, others.length), {
      field: 'pattern',
    });
  return [...others, { ...rules, pattern }].sort((a, b) => (a.pattern < b.pattern ? -1 : 1));
}
