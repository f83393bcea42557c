/** Renders the cluster's conditions as findings. */
import type { ClusterCondition } from '../../base/conditions/condition.js';
import { type ConditionKind, isKnownKind } from '../../base/conditions/table.js';
import type { CurrentConditions } from '../conditions/current.js';
import { type Finding, finding } from './findings.js';

const checkOf: Record<ConditionKind, Finding['check']> = { token: 'tokens', 'client-certificate': 'certificates' };

export function examineConditions({ conditions, failure }: CurrentConditions): Finding[] {
  const unknown = failure && finding('conditions', 'cluster', 'warning', `not checked: ${failure}`, 'try again');
  return [...conditions.map(findingOf), ...(unknown ? [unknown] : [])];
}

function findingOf({ kind, message, remedy }: ClusterCondition): Finding {
  return finding(isKnownKind(kind) ? checkOf[kind] : 'conditions', 'cluster', 'warning', message, remedy);
}
