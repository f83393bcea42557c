/** Compares a cluster with docs/operations/production.md. Unmet items are warnings, because the cluster still works. */
import { isDenial, QuorateError } from '../../base/errors.js';
import type { Servers } from '../../terminal/call.js';
import { leaderOf, type MemberView, withConnection } from '../../terminal/connect/member-views.js';
import { type Finding, finding, isOnLoopback } from './findings.js';
import { clusterRules } from './rules.js';
import { checkQuorum, checkSafeguards } from './safeguards.js';

interface Options {
  readonly timeoutMs: number;
  /** True for `--production`, which applies the checklist to any cluster and reports the items that it cannot check. */
  readonly isStrict: boolean;
}

export async function examineProduction(
  servers: Servers,
  members: readonly MemberView[],
  { timeoutMs, isStrict }: Options,
): Promise<Finding[]> {
  const endpoints = members.flatMap(({ status, address }) => (status ? address : []));
  const isLocal = members.every(({ address }) => address === '' || isOnLoopback(address));
  // A cluster without a leader has already failed a check, and its rules cannot be read.
  if (!leaderOf(members) || (isLocal && !isStrict)) return [];
  // The condition `auth-disabled` has already failed that check.
  const isUnprotected = members.some(({ status }) => status?.unprotected);
  const examined = clusterRules.filter(({ check }) => check !== 'auth' || !isUnprotected);
  const rules = await withConnection({ ...servers, endpoints }, (client) =>
    Promise.all(
      examined.map(({ check, examine }) =>
        examine(client, { timeoutMs }, isStrict).catch((error: unknown) => notChecked(check, error, isStrict)),
      ),
    ),
  );
  return [checkQuorum(members), ...checkSafeguards(members), ...rules.flat()];
}

function notChecked(check: Finding['check'], error: unknown, isStrict: boolean): Finding[] {
  if (!(error instanceof QuorateError)) throw error;
  const warning = (advice: string) => [finding(check, 'cluster', 'warning', `not checked: ${error.message}`, advice)];
  if (isDenial(error.reason)) return isStrict ? warning('run this as an administrator, such as with --user root') : [];
  return warning('try again with a longer --timeout');
}
