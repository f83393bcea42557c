/** Plans a requested release under the release policies of its documents. Call this after a read barrier. */
import { QuorateError } from '../../../base/errors.js';
import { asError } from '../../../core/machine/failure.js';
import { analysisRequired } from '../../../core/machine/releases/policy.js';
import type { DocumentName } from '../../../core/model/config-keys.js';
import { need } from '../../../core/model/grant.js';
import type { ReleaseRules } from '../../../core/model/releases/policy.js';
import { isForWholeAudience } from '../../../core/model/releases/rollout.js';
import type { Access } from '../../../server/call/access.js';
import { clusterConsumers } from '../../../server/peer-query/cluster-consumers.js';
import { isAFifth } from '../../../server/releases/cohort.js';
import { checkQueries } from '../../../server/releases/metrics/check.js';
import { adviceFor, unverifiedOf } from '../../../server/releases/missing-signals.js';
import { keysWithDependents, type Planned, planRelease } from '../../../server/releases/plan.js';
import { rolloutOf } from '../../../validation/rollout.js';
import type { Rollout as RolloutMessage } from '../../../wire/proto/gen/quorate.js';

/** @throws QuorateError INVALID_FIELD, RELEASE_REQUIRED, HEALTH_SIGNAL_REQUIRED */
export async function planRequested(
  call: Access,
  documents: readonly DocumentName[],
  message: RolloutMessage | null,
  { consumers = clusterConsumers(call.replica), skipsPolicy = false } = {},
): Promise<Planned> {
  const namespace = documents[0]?.namespace ?? '';
  const versions = keysWithDependents(call.machine, namespace, documents).map((key) => ({ key }));
  const policy = call.machine.rules.policyOfRelease({ namespace, versions });
  const rollout = rolloutOf(message, policy);
  await checkQueries(call.prometheus, message?.conditions);
  const planned = await planRelease(call, consumers, documents, rollout);
  if (policy.requireRelease && !skipsPolicy) await checkIsGradual(call, namespace, planned, policy);
  if (policy.requireSignal && !skipsPolicy) checkHasSignal(call, namespace, planned);
  return planned;
}

export function mayReadAll({ permissions }: Access, namespace: string, { keys }: Planned): boolean {
  return keys.every((key) => permissions.allows(need.document('read', namespace, key)));
}

/** A first step that reaches every consumer is a direct publication by another name. */
async function checkIsGradual(
  call: Access,
  namespace: string,
  { plan, keys, steps }: Planned,
  policy: ReleaseRules,
): Promise<void> {
  const [first] = plan.steps;
  if (!first || JSON.stringify(first) === JSON.stringify(policy.steps[0])) return;
  const step = { who: { services: [], zones: [], versions: [], expressions: [] }, by: '' };
  const { followers } = await clusterConsumers(call.replica).candidates({ namespace, keys, salt: plan.salt, step });
  const isForAnyone = isForWholeAudience(first) && Object.values(first.who).every(({ length }) => length === 0);
  if (!isForAnyone && (followers.length < 2 || (steps[0]?.added.length ?? 0) < followers.length)) return;
  const message = `a release policy of ${namespace} requires a canary release, but the first step reaches all consumers: make it smaller`;
  throw new QuorateError('RELEASE_REQUIRED', message, { namespace, key: keys[0] ?? '' });
}

function checkHasSignal(call: Access, namespace: string, planned: Planned): void {
  if (!planned.plan.guard) throw asError(analysisRequired(namespace));
  const unverified = unverifiedOf(planned);
  const all = new Set(planned.steps.flatMap(({ audience }) => audience.map(({ name }) => name)));
  if (!isAFifth(unverified.length, all.size)) return;
  const advice = adviceFor(unverified, mayReadAll(call, namespace, planned)).join('; ');
  throw new QuorateError(
    'HEALTH_SIGNAL_REQUIRED',
    `a release policy of ${namespace} requires a health signal, but ${advice}`,
    { namespace },
  );
}
