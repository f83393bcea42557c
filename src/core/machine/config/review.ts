/** Enforces review in namespaces that require approvals. */
import { limits } from '../../../base/limits.js';
import { type ConfigVersion, type DocumentName, fullName } from '../../model/config-keys.js';
import { message } from '../../model/messages/message.js';
import type { Publication } from '../../model/publication.js';
import { failure } from '../failure.js';
import type { Parts } from '../parts.js';
import type { ErrorResult } from '../types.js';
import { configVersion } from './config-view.js';

/** A stored version, or version 0 for the time before the document's first version. */
export type RollbackTarget = Pick<ConfigVersion, 'namespace' | 'key' | 'version' | 'release'> &
  Partial<Pick<ConfigVersion, 'revision'>>;

type ApprovalsOf = (namespace: string) => number;

/**
 * Rejects a publication that would bypass a namespace's required approvals.
 * @param exempt skip the approval requirement. A layer must still require as many approvals as its dependents.
 */
export function checkReview({ rules }: Parts, { changes }: Publication, exempt: boolean): ErrorResult | undefined {
  if (rules.isEmpty) return undefined;
  const approvalsOf: ApprovalsOf = (namespace) => rules.settingsOf(namespace).approvals;
  for (const change of changes) {
    const { namespace, content } = change;
    const approvals = approvalsOf(namespace);
    if (approvals === 0) continue;
    if (!exempt) return failure('REVIEW_NEEDED', message('reviewRequired', namespace, approvals), { namespace });
    const error = content !== 'delete' && checkLayers(change, content.source?.layers ?? [], approvalsOf);
    if (error) return error;
  }
  return undefined;
}

/** Checks whether a namespace can be set to require this many approvals. */
export function checkApprovals({ auth, rules }: Parts, namespace: string, approvals: number): ErrorResult | undefined {
  if (approvals > 0 && !auth.enabled) return reviewNeedsUsers();
  const approvalsOf: ApprovalsOf = (each) => (each === namespace ? approvals : rules.settingsOf(each).approvals);
  for (const document of rules.layeredDocuments()) {
    const error = checkLayers(document, document.layers, approvalsOf);
    if (error) return error;
  }
  return undefined;
}

export function reviewNeedsUsers(): ErrorResult {
  return failure('USERS_OFF', message('reviewNeedsAuthentication'));
}

/** A layer must require at least as many approvals as its dependents, because changing the layer changes them too. */
function checkLayers(
  document: DocumentName,
  layers: readonly DocumentName[],
  approvalsOf: ApprovalsOf,
): ErrorResult | undefined {
  const approvals = approvalsOf(document.namespace);
  const lessStrict = layers.find(({ namespace }) => approvalsOf(namespace) < approvals);
  if (!lessStrict) return undefined;
  const reason = message(
    'layerNeedsReview',
    fullName(document),
    fullName(lessStrict),
    document.namespace,
    approvals,
    lessStrict.namespace,
  );
  return failure('REVIEW_NEEDED', reason, { namespace: lessStrict.namespace });
}

/**
 * Returns true if a rollback can skip review, because the target was the stable version within the last day. An urgent
 * rollback must not wait for a second person.
 */
export function canRollBackUnreviewed(parts: Parts, target: RollbackTarget): boolean {
  if (parts.rules.settingsOf(target.namespace).approvals === 0 || target.release !== undefined) return false;
  return wasStableRecently(parts, target);
}

export function wasStableRecently(
  { keys, documents, releases, wallMs }: Parts,
  target: Omit<RollbackTarget, 'release'>,
): boolean {
  const { namespace, key } = target;
  for (const version of documents.keptVersions(namespace, key)) {
    if (version <= target.version || version > documents.stableVersion(namespace, key)) continue;
    const next = configVersion(keys, namespace, key, version);
    if (!next || next.release !== undefined) continue;
    const replacedAtMs = releases.ofVersion(namespace, key, version)?.movedAtMs ?? next.publishedAtMs;
    return wallMs - replacedAtMs <= limits.freeRollbackMs;
  }
  return true;
}

/**
 * Prevents a rollback from making a temporary change permanent without review. That could happen by rolling back to the
 * temporary version, or by rolling back one of the proposal's documents, which would cancel the undo for all of them.
 */
export function checkTimeLimit({ proposals, rules }: Parts, target: RollbackTarget): ErrorResult | undefined {
  const { namespace } = target;
  if (rules.settingsOf(namespace).approvals === 0) return undefined;
  const limited =
    proposals.activeTemporary(target) ??
    proposals.heads(namespace).find(({ temporaryAt }) => target.version > 0 && temporaryAt === target.revision) ??
    proposals.temporaryOrigin(target, target.version);
  if (!limited) return undefined;
  const reason = message('temporaryVersion', limited.id, fullName(target), limited.isOpen);
  return failure('REVIEW_NEEDED', reason, { namespace });
}
