/** Renders the cluster's conditions as findings. */
import type { ClusterCondition } from '../../base/conditions/condition.js';
import type { ConditionKind } from '../../base/conditions/table.js';
import { isKnownKind, isListedIn, type Source, sourceOf } from '../../base/conditions/table.js';
import { type CurrentConditions, localMessage } from '../conditions/current.js';
import { type Finding, finding } from './findings.js';

const checkOf: Record<ConditionKind, Finding['check']> = {
  'no-quorum': 'members',
  alarm: 'members',
  'member-down': 'ports',
  'auth-disabled': 'auth',
  'member-not-voting': 'members',
  'member-behind': 'members',
  'memory-quota': 'memory',
  upgrade: 'versions',
  'znode-acls': 'acls',
  drill: 'members',
  'member-certificate': 'certificates',
  'client-certificate': 'certificates',
  token: 'tokens',
  freeze: 'freezes',
  'release-waiting': 'releases',
  'release-paused': 'releases',
  'proposal-blocked': 'releases',
  'proposal-held': 'releases',
  evacuation: 'regions',
  failover: 'regions',
  'unconfirmed-copies': 'regions',
  'region-sync': 'regions',
  'instance-address': 'instances',
};

/** The other findings are about the cluster. */
const namesSubject: ReadonlySet<Source | undefined> = new Set(['cluster', 'syncs', 'addresses'] as const);

export function examineConditions({ conditions, failure }: CurrentConditions): Finding[] {
  const findings = conditions.filter((each) => isListedIn('doctor', each)).flatMap(findingsOf);
  if (failure === undefined) return findings;
  const advice = 'try again with a longer --timeout, or with more permissions';
  return [...findings, finding('conditions', 'cluster', 'warning', `not checked: ${failure}`, advice)];
}

function findingsOf(condition: ClusterCondition): Finding[] {
  const { kind, severity, subject, remedy, reason, affected = [] } = condition;
  const check = isKnownKind(kind) ? checkOf[kind] : 'conditions';
  const message = localMessage(condition);
  if (kind === 'alarm') {
    // Each member's disk is a finding of its own.
    if (reason === 'disk' || reason === 'diskfull') return [];
    return affected.map((member) => finding(check, member, 'failure', `alarm ${reason}`, message));
  }
  const of = namesSubject.has(sourceOf(condition)) ? subject : 'cluster';
  // An evacuated region is not ready for production, so `--production` must fail for it.
  if (severity === 'planned' && kind !== 'evacuation') return [{ ...finding(check, of, 'ok', message), note: remedy }];
  return [finding(check, of, severity === 'fault' ? 'failure' : 'warning', message, remedy)];
}
