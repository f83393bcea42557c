/** The rules of release policies, which gate.ts enforces. None exists below feature level `releaseEvidence`. */
import { fullName } from '../../model/config-keys.js';
import { need, type RequiredPermission } from '../../model/grant.js';
import { message } from '../../model/messages/message.js';
import type { ConfigChange, Publication } from '../../model/publication.js';
import type { Rollout } from '../../model/releases/rollout.js';
import { isSecret } from '../../model/secret.js';
import { configVersion } from '../config/config-view.js';
import { failure } from '../failure.js';
import type { Parts } from '../parts.js';
import type { ErrorResult } from '../types.js';

/** @param rollout undefined if all consumers would get the publication at once */
export function checkPolicy(
  parts: Parts,
  { changes }: Pick<Publication, 'changes'>,
  rollout: Rollout | undefined,
): ErrorResult | undefined {
  if (parts.rules.isEmpty) return undefined;
  for (const change of changes) {
    const { namespace, key, derived } = change;
    const policy = parts.rules.policyOf(change);
    if (policy?.requireSignal && rollout && !rollout.guard) return analysisRequired(namespace);
    if (!policy?.requireRelease || rollout || isUnchanged(parts, change)) continue;
    const action = change.content === 'delete' ? 'delete' : 'put';
    const remedy = namespace === changes[0]?.namespace ? action : 'move';
    const reason = message(
      'releaseRequired',
      `${namespace}/${policy.pattern}`,
      fullName(change),
      Boolean(derived),
      remedy,
    );
    return failure('RELEASE_REQUIRED', reason, { namespace, key });
  }
  return undefined;
}

export function analysisRequired(namespace: string): ErrorResult {
  const reason = message('healthSignalRequired', namespace);
  return failure('HEALTH_SIGNAL_REQUIRED', reason, { namespace });
}

/** Overriding a change to a layer also bypasses the policies of its dependents. */
export function permissionsToBypass(
  { rules, wallMs }: Parts,
  changes: readonly Pick<ConfigChange, 'namespace' | 'key'>[],
): RequiredPermission[] {
  return changes.flatMap((change) => {
    const policy = rules.policyOf(change);
    return policy?.requireRelease || policy?.requireSignal || rules.freezeOf(change.namespace, wallMs)
      ? need.document('override', change.namespace, change.key)
      : [];
  });
}

/** A release cannot add layers, so a document must be able to get them in a publication that keeps its value. */
function isUnchanged({ keys, documents }: Parts, { namespace, key, content }: ConfigChange): boolean {
  const stable = configVersion(keys, namespace, key, documents.currentVersion(namespace, key));
  if (!stable || content === 'delete' || isSecret(content) || isSecret(stable)) return false;
  return stable.sha256 === content.sha256 && stable.contentType === content.contentType;
}
