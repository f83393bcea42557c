/**
 * State transitions of a proposal: approval, rejection, withdrawal, resumption, and reaching a scheduled time.
 */

import { present } from '../../../base/assert.js';
import { need } from '../../model/grant.js';
import { type Message, message, nested } from '../../model/messages/message.js';
import {
  authorOf,
  isHeld,
  isUnpublished,
  nextTimeOf,
  type Proposal,
  permissionsFor,
  proposerOf,
} from '../../model/proposal.js';
import type { Publication } from '../../model/publication.js';
import { undoOfPublication } from '../changes/undo-rules.js';
import { isReady, isSignerAmong, signatureOf, withoutLapsedApprovals } from '../config/approvals.js';
import { callingUser } from '../config/attribution.js';
import {
  pendingPublication,
  proposalEnded,
  proposalNotFound,
  publishesNothing,
  publishProposal,
  scopeOfPublished,
  undoProposal,
} from '../config/proposing.js';
import { publicationFromMessage, publicationToMessage } from '../config/publication-message.js';
import { checkRemerged, type Remerged } from '../config/remerging.js';
import { reviewNeedsUsers } from '../config/review.js';
import { failure, storedAt } from '../failure.js';
import { checkScope, scopes } from '../gate.js';
import type { Parts } from '../parts.js';
import { checkPublicationQuota, demandOfPublication } from '../quotas/publication-quota.js';
import type { ErrorResult } from '../types.js';
import { asJson, type CommandType } from './command-type.js';

export type ProposalMove =
  | { readonly move: 'approve' }
  | { readonly move: 'resume' }
  | { readonly move: 'withdraw' | 'reject'; readonly author: string; readonly reason: string }
  /** `nowMs` is the wall-clock time that a majority of voters have reached. */
  | { readonly move: 'due'; readonly nowMs: number };

/** Stored in the log as JSON, so the field names are part of the log format. */
export type ProposalMoveCommand = ProposalMove & {
  readonly kind: 'proposalMove';
  readonly id: number;
  /** The names of the proposal's documents, for the audit log. */
  readonly names: readonly string[];
  /**
   * The proposal's documents, merged again with their current layers. Required if the command publishes a layer or a
   * layered document.
   */
  readonly remerged?: Remerged | undefined;
};

/** The command's JSON. The merged documents are in a protobuf field beside it. */
export type ProposalMoveJson = WithoutRemerged<ProposalMoveCommand> & Pick<Remerged, 'obstacle'>;
type WithoutRemerged<C> = C extends unknown ? Omit<C, 'remerged'> : never;

/** The versions that were published, if any. */
type Moved = number[] | ErrorResult;

export const proposalMove: CommandType<'proposalMove', ProposalMoveCommand> = {
  toMessage({ remerged, ...command }) {
    if (!remerged) return asJson.toMessage(command);
    // Omit the document names from the log: the merged changes may already fill the command, and only the submitting
    // member needs the names.
    const { json } = asJson.toMessage({
      ...command,
      names: [],
      obstacle: remerged.obstacle,
    } satisfies ProposalMoveJson);
    return { json, remerged: publicationToMessage({ ...remerged, author: '', comment: '', publishedAtMs: 0 }) };
  },
  fromMessage(message) {
    const { obstacle, ...command } = asJson.fromMessage<ProposalMoveJson>(message);
    if (!message.remerged) return command;
    return { ...command, remerged: { ...publicationFromMessage(message.remerged), obstacle } };
  },
  missingPermission(permissions, { id, move }, { proposals }) {
    if (move === 'due') return need.admin;
    const proposal = proposals.get(id);
    const missing = (verb: 'approve' | 'write') =>
      permissionsFor(verb, proposal).find((each) => !permissions.allows(each));
    if (move === 'approve' || move === 'reject') return missing('approve');
    // An approver may also withdraw or resume a proposal, but undoing a published one requires write permission.
    return proposal?.state !== 'TEMPORARY' && !missing('approve') ? undefined : missing('write');
  },
  validate(parts, command) {
    const proposal = parts.proposals.get(command.id);
    if (!proposal) return proposalNotFound(command.id);
    return mayPublish(proposal, command) ? checkRemerged(parts, proposal, command.remerged) : undefined;
  },
  scope(parts, command) {
    if (command.move === 'due') return scopes.waits;
    if (command.move === 'resume') return publishesNothing;
    if (command.move !== 'approve') return scopes.rollback;
    const approval = approvalOf(parts, proposalOf(parts, command), command.remerged);
    return 'approved' in approval && isReady(parts, approval.approved)
      ? scopeOfPublished(approval.approved, approval.publication)
      : publishesNothing;
  },
  timeline: { entries: ['document', 'release'], omits: ['proposals'] },
  undo: undoOfPublication,
  apply(parts, command) {
    const moved = applyMove(parts, proposalOf(parts, command), command);
    if (!Array.isArray(moved)) return moved;
    parts.keys.commit();
    return { kind: 'configPublish', versions: moved };
  },
  // The memory quota was checked when the proposal was created.
  growth: () => 'none',
};

function proposalOf({ proposals }: Parts, { id }: ProposalMoveCommand): Proposal {
  return present(proposals.get(id), 'a valid move has a proposal');
}

function applyMove(parts: Parts, proposal: Proposal, command: ProposalMoveCommand): Moved {
  const { remerged } = command;
  if (command.move === 'approve') return approve(parts, proposal, remerged);
  if (command.move === 'due') return applyDue(parts, proposal, command.nowMs, remerged);
  if (command.move === 'resume') return resume(parts, proposal);
  const who = signatureOf(parts)?.user ?? command.author;
  if (command.move === 'reject') return reject(parts, proposal, who, command.reason);
  const reason = message('withdrawn', who, command.reason);
  if (proposal.state === 'TEMPORARY') {
    const undone = undoProposal(parts, proposal, reason, callingUser(parts), remerged);
    return typeof undone === 'string' ? undoBlocked(proposal.id, undone) : undone;
  }
  return isUnpublished(proposal)
    ? saveProposal(parts, { ...proposal, state: 'WITHDRAWN', why: reason })
    : proposalEnded(proposal);
}

/** Returns true if the transition can publish or undo the proposal. */
export function mayPublish(proposal: Proposal, how: ProposalMove): boolean {
  if (how.move === 'due') return how.nowMs >= nextTimeOf(proposal);
  if (how.move === 'reject' || how.move === 'resume') return false;
  return proposal.state === (how.move === 'approve' ? 'WAITING' : 'TEMPORARY');
}

/** A rejected proposal is WITHDRAWN, because released clients take an unknown state for WAITING. */
function reject(parts: Parts, proposal: Proposal, rejectedBy: string, reason: string): Moved {
  if (!isUnpublished(proposal)) return proposalEnded(proposal);
  const cause = message('rejectedByReviewer', rejectedBy, reason);
  return saveProposal(parts, { ...proposal, state: 'WITHDRAWN', why: cause, rejectedBy });
}

/** Only ends the hold. The leader's timer publishes the proposal, with all the checks of a scheduled change. */
function resume(parts: Parts, proposal: Proposal): Moved {
  if (!isUnpublished(proposal)) return proposalEnded(proposal);
  const obstacle = proposal.state === 'OUTDATED' ? proposal.why : parts.proposals.findConflict(proposal);
  if (obstacle !== undefined) return outdated(proposal.id, obstacle);
  return isHeld(proposal) ? saveProposal(parts, { ...proposal, heldAtMs: undefined, why: '' }) : [];
}

interface Approval {
  /** The proposal with the caller among its approvers. */
  readonly approved: Proposal;
  readonly publication: Publication;
}

function approve(parts: Parts, proposal: Proposal, remerged?: Remerged): Moved {
  const approval = approvalOf(parts, proposal, remerged);
  if (!('approved' in approval)) return approval;
  const { approved, publication } = approval;
  if (!isReady(parts, approved)) return saveProposal(parts, approved);
  return (
    checkPublicationQuota(parts, publication, proposal.terms.plan) ?? publishProposal(parts, approved, publication)
  );
}

function approvalOf(parts: Parts, proposal: Proposal, remerged?: Remerged): Approval | ErrorResult {
  const { auth } = parts;
  const { id, authors } = proposal;
  if (!auth.enabled) return reviewNeedsUsers();
  if (!isUnpublished(proposal)) return proposalEnded(proposal);
  const approver = signatureOf(parts);
  if (!approver || auth.holderOf(parts.principal)?.token) return cannotApprove(message('tokenCannotApprove'));
  if (authors.length === 0) return outdated(id, message('anonymousProposal'));
  if (isSignerAmong(parts, approver, authors))
    return cannotApprove(message('authorCannotApprove', approver.person, id));
  const publication = proposal.state === 'OUTDATED' ? proposal.why : pendingPublication(parts, proposal, remerged);
  if (typeof publication === 'string') return outdated(id, publication);
  const checked = withoutLapsedApprovals(parts, proposal);
  const { approvers } = checked;
  const approved = isSignerAmong(parts, approver, approvers)
    ? checked
    : { ...checked, approvers: [...approvers, approver] };
  if (approved !== checked || isReady(parts, approved)) return { approved, publication };
  return cannotApprove(message('alreadyApproved', approver.person, id));
}

/**
 * Publishes or undoes a proposal whose scheduled time has come. Idempotent, because a new leader may resubmit the
 * command.
 */
function applyDue(parts: Parts, proposal: Proposal, nowMs: number, remerged?: Remerged): Moved {
  if (nowMs < nextTimeOf(proposal)) return [];
  if (proposal.state === 'TEMPORARY') return expire(parts, proposal, remerged);
  const { untilMs } = proposal.terms;
  const hasExpired = untilMs > 0 && untilMs <= nowMs;
  const publication = hasExpired ? message('expiredUnpublished') : pendingPublication(parts, proposal, remerged);
  if (typeof publication === 'string') return saveProposal(parts, { ...proposal, state: 'OUTDATED', why: publication });
  const due = { ...proposal, isDue: true, why: '' };
  if (!isReady(parts, due)) return saveProposal(parts, due);
  const frozen = checkScope(parts, scopeOfPublished(proposal, publication));
  if (frozen) {
    // The proposal stays due, and the leader retries.
    const why = message('heldByFreeze', frozen.metadata.namespace ?? '');
    return why === proposal.why ? [] : saveProposal(parts, { ...proposal, why });
  }
  const error = demandOfPublication(parts, publication, authorOf(proposal), proposal.terms.plan)?.check();
  return error
    ? saveProposal(parts, { ...proposal, state: 'OUTDATED', why: error.message })
    : publishProposal(parts, due, publication);
}

/** Undoes a temporary proposal. If the undo is blocked, it stays due and the leader retries. */
function expire(parts: Parts, proposal: Proposal, remerged?: Remerged): Moved {
  const undone = undoProposal(parts, proposal, message('temporaryExpired'), proposerOf(proposal), remerged);
  if (typeof undone !== 'string') return undone;
  const reason = message('revertOverdue', nested(undone));
  return storedAt(parts.level, reason) === proposal.why ? [] : saveProposal(parts, { ...proposal, why: reason });
}

function undoBlocked(id: number, obstacle: string): ErrorResult {
  return failure('UNDO_BLOCKED', message('revertBlocked', id, nested(obstacle)), { id: String(id) });
}

function saveProposal({ proposals }: Parts, proposal: Proposal): Moved {
  proposals.write(proposal);
  return [];
}

function cannotApprove(reason: Message): ErrorResult {
  return failure('CANNOT_APPROVE', reason);
}

function outdated(id: number, reason: string): ErrorResult {
  return failure('PROPOSAL_OUTDATED', message('proposalOutdated', nested(reason), id), { id: String(id) });
}
