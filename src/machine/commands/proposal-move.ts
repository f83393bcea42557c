/** What people, and time, do to a proposal. */
import { need } from '../../model/grant.js';
import { isUnpublished, needsFor, nextTimeOf, type Proposal } from '../../model/proposal.js';
import { isAmong, isReady, signatureOf } from '../config/approvals.js';
import {
  pendingPublication,
  proposalEnded,
  proposalNotFound,
  publishProposal,
  undoProposal,
} from '../config/proposing.js';
import { reviewNeedsUsers } from '../config/review.js';
import { failure } from '../failure.js';
import type { Parts } from '../parts.js';
import type { ErrorResult } from '../types.js';
import { asJson, type CommandType } from './command-type.js';

export type ProposalMove =
  | { readonly move: 'approve' }
  | { readonly move: 'withdraw'; readonly author: string; readonly reason: string }
  /** `nowMs`: what the clocks of most voters have reached. */
  | { readonly move: 'due'; readonly nowMs: number };

/** The log has it as JSON: the names of the fields are part of the format. */
export type ProposalMoveCommand = ProposalMove & {
  readonly kind: 'proposalMove';
  readonly id: number;
  /** Of its documents, for the audit. */
  readonly names: readonly string[];
};

/** The versions that were published, if any. */
type Moved = number[] | ErrorResult;

export const proposalMove: CommandType<'proposalMove', ProposalMoveCommand> = {
  ...asJson,
  lacks(rights, { id, move }, { proposals }) {
    if (move === 'due') return need.admin;
    const proposal = proposals.get(id);
    const lacking = (verb: 'approve' | 'write') => needsFor(verb, proposal).find((each) => !rights.allows(each));
    if (move === 'approve') return lacking('approve');
    // Who may approve may also turn down, but not undo what is published.
    return proposal?.state !== 'TEMPORARY' && !lacking('approve') ? undefined : lacking('write');
  },
  apply(parts, command) {
    const proposal = parts.proposals.get(command.id);
    const moved = proposal ? make(parts, proposal, command) : proposalNotFound(command.id);
    if (!Array.isArray(moved)) return moved;
    parts.keys.commit();
    return { kind: 'configPublish', versions: moved };
  },
  // Room was taken when it was proposed.
  growth: () => 'none',
};

function make(parts: Parts, proposal: Proposal, command: ProposalMove): Moved {
  if (command.move === 'approve') return approve(parts, proposal);
  if (command.move === 'due') return passTime(parts, proposal, command.nowMs);
  const who = signatureOf(parts)?.user ?? command.author;
  const why = `withdrawn${who && ` by ${who}`}${command.reason && `: ${command.reason}`}`;
  if (proposal.state === 'TEMPORARY') return undoProposal(parts, proposal, why);
  return isUnpublished(proposal) ? note(parts, { ...proposal, state: 'WITHDRAWN', why }) : proposalEnded(proposal);
}

function approve(parts: Parts, proposal: Proposal): Moved {
  const { auth } = parts;
  const { id, authors, approvers } = proposal;
  if (!auth.enabled) return reviewNeedsUsers();
  if (!isUnpublished(proposal)) return proposalEnded(proposal);
  const approver = signatureOf(parts);
  if (!approver || auth.holderOf(parts.principal)?.token)
    return cannotApprove('only people approve: log in with a password or a certificate, not with a token');
  if (authors.length === 0) return outdated(id, 'it was made without a login, so anybody may be its author');
  if (isAmong(auth, approver, authors))
    return cannotApprove(`${approver.person} is an author of proposal ${id}: somebody else must approve it`);
  const publication = proposal.state === 'OUTDATED' ? proposal.why : pendingPublication(parts, proposal);
  if (typeof publication === 'string') return outdated(id, publication);
  const approved = isAmong(auth, approver, approvers) ? proposal : { ...proposal, approvers: [...approvers, approver] };
  if (isReady(parts, approved)) return publishProposal(parts, approved, publication);
  if (approved !== proposal) return note(parts, approved);
  return cannotApprove(`${approver.person} has approved proposal ${id} already`);
}

/** Does nothing when it comes again, as it may from the next leader. */
function passTime(parts: Parts, proposal: Proposal, nowMs: number): Moved {
  if (nowMs < nextTimeOf(proposal)) return [];
  if (proposal.state === 'TEMPORARY') return undoProposal(parts, proposal, 'its time is up');
  const { untilMs } = proposal.terms;
  const isOver = untilMs > 0 && untilMs <= nowMs;
  const publication = isOver ? 'its end came before it was published' : pendingPublication(parts, proposal);
  if (typeof publication === 'string') return note(parts, { ...proposal, state: 'OUTDATED', why: publication });
  const due = { ...proposal, isDue: true };
  return isReady(parts, due) ? publishProposal(parts, due, publication) : note(parts, due);
}

function note({ proposals }: Parts, proposal: Proposal): Moved {
  proposals.write(proposal);
  return [];
}

function cannotApprove(sentence: string): ErrorResult {
  return failure('CANNOT_APPROVE', sentence);
}

function outdated(id: number, why: string): ErrorResult {
  const sentence = `${why}: "quorate config propose --renew ${id}" shows what differs`;
  return failure('PROPOSAL_OUTDATED', sentence, { id: String(id) });
}
