import { present } from '../../../base/assert.js';
import { need, type RequiredPermission } from '../../model/grant.js';
import { type Message, message } from '../../model/messages/message.js';
import type { Permissions } from '../../model/permissions.js';
import { currentStep, isOpen, isSuspended, type Pins, type Release, type Step } from '../../model/releases/release.js';
import { undoOfPublication } from '../changes/undo-rules.js';
import { callingUser } from '../config/attribution.js';
import { failure } from '../failure.js';
import { scopes } from '../gate.js';
import type { Parts } from '../parts.js';
import { checkPromotionQuota } from '../quotas/publication-quota.js';
import { abort, advance, isSuspendedByAnalysis, pause, promote, resume } from '../releases/moves.js';
import { permissionsToBypass } from '../releases/policy.js';
import type { ErrorResult } from '../types.js';
import { asJson, type CommandType } from './command-type.js';

/** Stored in the log as JSON, so the field names are part of the log format. */
export interface ReleaseMoveCommand {
  readonly kind: 'releaseMove';
  readonly namespace: string;
  readonly id: number;
  readonly move: 'NEXT' | 'FINISH' | 'BACK' | 'HOLD' | 'RESUME';
  /** The step that the release must be at, starting from 1. Use 0 to skip this check. */
  readonly ifStep: number;
  /** Selects the next step's canaries: the consumers whose selection hash is at most this value. */
  readonly limit: number;
  readonly pins?: Pins | undefined;
  readonly inserted?: Step | undefined;
  readonly author: string;
  readonly comment: string;
  /** The reason for bypassing the release policy or a freeze. */
  readonly override?: string | undefined;
}

export const releaseMove: CommandType<'releaseMove', ReleaseMoveCommand> = {
  ...asJson,
  validate(parts, { namespace, id, move, ifStep }) {
    const release = parts.releases.get(namespace, id);
    if (!release) return releaseNotFound(namespace, id);
    return (
      checkMove(parts, release, move, ifStep) ?? (move === 'FINISH' ? checkPromotionQuota(parts, release) : undefined)
    );
  },
  scope(parts, command) {
    const { move, override } = command;
    if (override) return scopes.override;
    if (move === 'BACK' || move === 'HOLD') return scopes.rollback;
    const release = releaseOf(parts, command);
    return {
      ...scopes.ordinary([release]),
      skipsAnalysisOf: skipsAnalysis(parts, release, move) ? release : undefined,
    };
  },
  timeline: { entries: ['document', 'release'] },
  undo: undoOfPublication,
  apply(parts, command) {
    const { move, limit, pins, inserted, author, comment } = command;
    const release = releaseOf(parts, command);
    const user = callingUser(parts);
    const mover = { movedBy: author || (user ?? ''), movedByUser: user, byGuard: false, why: comment };
    if (move === 'RESUME') resume(parts, release, mover);
    else if (move === 'NEXT') advance(parts, release, { limit, pins, inserted }, mover);
    else if (move === 'FINISH') promote(parts, release, mover);
    else if (move === 'BACK') abort(parts, release, mover);
    else pause(parts, release, mover);
    parts.keys.commit();
    return { kind: 'configPublish', versions: [] };
  },
  missingPermission(permissions, { namespace, id, move, override }, parts) {
    const release = parts.releases.get(namespace, id);
    if (!release) return permissions.missing(need.some(need.documents('write', namespace, '')));
    const bypassed = override ? release.versions.map(({ key }) => ({ namespace, key })) : [];
    return (
      missingForMove(permissions, release, move) ??
      permissionsToBypass(parts, bypassed).find((each) => !permissions.allows(each))
    );
  },
  growth: (_parts, { move }) => (move === 'BACK' || move === 'HOLD' ? 'none' : 'change'),
};

function releaseOf({ releases }: Parts, { namespace, id }: ReleaseMoveCommand): Release {
  return present(releases.get(namespace, id), 'a valid move has a release');
}

/** Approving a step that is still healthy does not. */
function skipsAnalysis({ releases }: Parts, release: Release, move: ReleaseMoveCommand['move']): boolean {
  if (move !== 'NEXT') return move === 'FINISH';
  return !(release.awaitsApproval && releases.analysisResultOf(release)?.verdict === 'GOOD');
}

/**
 * Aborting a release requires write permission for any one of its documents. Every other transition requires the same
 * permissions as starting the release.
 */
export function missingForMove(
  permissions: Permissions,
  { namespace, versions }: Release,
  move: ReleaseMoveCommand['move'],
): RequiredPermission | undefined {
  const missing = versions.filter(({ key }) => !permissions.allows(need.document('write', namespace, key)));
  if (move === 'BACK' && missing.length < versions.length) return undefined;
  const first = missing.find(({ derived }) => !derived);
  return first && need.document('write', namespace, first.key);
}

function checkMove(
  parts: Parts,
  release: Release,
  move: ReleaseMoveCommand['move'],
  ifStep: number,
): ErrorResult | undefined {
  const { id, state } = release;
  const step = currentStep(release) + 1;
  const moved = (text: Message) => failure('RELEASE_MOVED', text, { release: String(id), state, step: String(step) });
  if (!isOpen(release)) return moved(message(state === 'FOR_ALL' ? 'alreadyPromoted' : 'alreadyAborted', id));
  // Whoever advances it may not have seen the failure yet.
  if (move === 'NEXT' && isSuspended(release) && !isSuspendedByAnalysis(parts, release))
    return moved(message('releaseSuspended', id));
  if (move === 'RESUME' && state === 'RUNNING' && !isSuspended(release)) return moved(message('releaseRunning', id));
  return ifStep === 0 || ifStep === step ? undefined : moved(message('stepMismatch', id, step, ifStep));
}

export function releaseNotFound(namespace: string, id: number): ErrorResult {
  return failure('RELEASE_NOT_FOUND', message('releaseNotFound', namespace, id), { namespace, release: String(id) });
}
