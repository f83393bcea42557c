import { limits } from '../../../../base/limits.js';
import { describeInstant, parseInstant } from '../../../../base/text/instant.js';
import { wallNow } from '../../../../base/wall-clock.js';
import type { ProposalMove } from '../../../../core/machine/commands/proposal-move.js';
import type { ProposeCommand } from '../../../../core/machine/commands/propose.js';
import { proposalEnded, proposalNotFound } from '../../../../core/machine/config/proposing.js';
import { asError } from '../../../../core/machine/failure.js';
import type { StateMachine } from '../../../../core/machine/state-machine.js';
import { fullName } from '../../../../core/model/config-keys.js';
import { isUnpublished, type Proposal, type ProposalTerms, permissionsFor } from '../../../../core/model/proposal.js';
import type { Publication } from '../../../../core/model/publication.js';
import { NO_RANK } from '../../../../core/model/releases/release.js';
import { isSecret } from '../../../../core/model/secret.js';
import {
  checkLabel,
  checkOverride,
  checkRange,
  checkRequestId,
  invalidField,
  shown,
} from '../../../../core/model/validate.js';
import type { Access } from '../../../../server/call/access.js';
import { readBarrier, runAsync } from '../../../../server/call/async-call.js';
import { checkProposedDeletions } from '../../../../server/config/in-use.js';
import { publish, tryApply } from '../../../../server/config/publish.js';
import { asRequested, type RequestedChange } from '../../../../server/config/publish-request.js';
import { remerge } from '../../../../server/config/remerge.js';
import { rolloutMessage } from '../../../../validation/rollout.js';
import type { ApproveRequest, ProposeRequest, WithdrawRequest } from '../../../../wire/proto/gen/quorate.js';
import { planRequested } from '../../releases/plan-request.js';
import { checkProvenance, labelOf, publishRequestOf } from '../publish.js';
import { type ProposalCall, proposalOf, replyWith } from './reads.js';

export const noTerms: ProposalTerms = { atMs: 0, untilMs: 0, approvals: 0, override: '' };

export function onPropose(request: ProposeRequest, call: ProposalCall): void {
  checkProvenance(request);
  const isRenewal = request.replaces !== 0 && request.changes.length === 0;
  const requested = isRenewal ? undefined : publishRequestOf({ changes: request.changes, preconditions: [] });
  if (new Set(requested?.changes.map(({ namespace }) => namespace)).size > 1)
    throw invalidField('changes', 'must all be in the same namespace');
  call.require(...permissionsFor(request.override ? 'override' : 'write', requested));
  runAsync(call, async () => {
    await readBarrier(call);
    if (call.machine.hasCachedOutcome(request.requestId, call.caller.principal)) replyToDuplicate(request, call);
    else {
      const command = await proposalCommand(request, requested?.changes, call);
      replyWith(call, (await publish(call, command, request.requestId)).revision);
    }
  });
}

/**
 * Responds to a retried Propose request with the proposal that the first attempt created, even if its scheduled time
 * has passed or the proposal that it replaces is gone.
 */
function replyToDuplicate(request: ProposeRequest, call: ProposalCall): void {
  const empty: Publication = { changes: [], preconditions: [], preparedAt: call.revision };
  const command = { kind: 'propose', ...empty, ...labelOf(request), terms: noTerms, replaces: 0 } as const;
  call.executeOrFail(command, request.requestId, 'configPublish', (_result, id) => replyWith(call, id));
}

/** @param given undefined to renew the proposal that the request replaces */
export async function proposalCommand(
  request: Omit<ProposeRequest, 'changes'>,
  given: readonly RequestedChange[] | undefined,
  call: Access,
): Promise<ProposeCommand> {
  const { replaces, requestId } = request;
  const former = replaces === 0 ? undefined : proposalOf(call, replaces, 'write');
  if (former && !isUnpublished(former)) throw asError(proposalEnded(former));
  const terms = termsOf(request, wallNow(), former?.terms);
  const changes = former ? amended(changesToResubmit(call.machine, former), given) : (given ?? []);
  const rollout = request.rollout ?? (former?.terms.plan && rolloutMessage(former.terms.plan));
  const planned = rollout && (await planRequested(call, changes, rollout, { skipsPolicy: terms.override !== '' }));
  // Store the plan without a canary selection. The leader selects the canaries when the release starts, from the
  // consumers that exist then.
  const plan = planned && { ...planned.plan, limit: NO_RANK, pins: undefined };
  // A renewal has the same content, but an amendment no longer matches the former commit.
  const commit = request.commit || (given ? undefined : former?.commit);
  return {
    kind: 'propose',
    changes,
    preconditions: [],
    again: request.again || former?.again || undefined,
    ...labelOf({ requestId, author: request.author, comment: request.comment || (former?.comment ?? ''), commit }),
    terms: { ...terms, plan },
    replaces,
  };
}

/**
 * Returns the proposal's terms, excluding the release plan.
 * @param former the terms of the proposal being replaced
 * @throws QuorateError INVALID_FIELD
 */
function termsOf(request: Omit<ProposeRequest, 'changes'>, nowMs: number, former = noTerms): ProposalTerms {
  const { at, until, approvals, override, rollout } = request;
  checkRange(approvals, 'approvals', 1, limits.approvals);
  checkOverride(override);
  const atMs = at ? parseFutureTime(at, 'at', nowMs) : former.atMs;
  const untilMs = until ? parseFutureTime(until, 'until', nowMs) : former.untilMs;
  if (untilMs > 0 && untilMs <= Math.max(atMs, nowMs))
    throw invalidField('until', `${describeInstant(untilMs, nowMs)} must be after the publish time`);
  if (untilMs > 0 && (rollout || former.plan))
    throw invalidField('until', 'cannot be combined with a rollout, which might still be in progress at that time');
  const minApprovals = atMs === 0 && untilMs === 0 ? 1 : 0;
  return { atMs, untilMs, approvals: Math.max(approvals || former.approvals, minApprovals), override };
}

function parseFutureTime(text: string, field: string, nowMs: number): number {
  const ms = parseInstant(text, field, nowMs);
  if (ms < nowMs)
    throw invalidField(field, `${shown(text)} is in the past (current time: ${new Date(nowMs).toISOString()})`);
  if (ms > nowMs + limits.scheduleAheadMs)
    throw invalidField(field, `${shown(text)} is more than a year in the future`);
  return ms;
}

/** A change that was proposed as a secret stays a secret when amended, even if the stored document is not one yet. */
function amended(before: readonly RequestedChange[], given = before): RequestedChange[] {
  const secrets = new Set(before.filter(({ content }) => content !== 'delete' && isSecret(content)).map(fullName));
  return given.map((change) =>
    change.content !== 'delete' && secrets.has(fullName(change))
      ? { ...change, content: { ...change.content, secret: true } }
      : change,
  );
}

function changesToResubmit({ proposals }: StateMachine, former: Proposal): RequestedChange[] {
  return former.changes.flatMap(({ namespace, key, derived }, position) => {
    if (derived) return [];
    const content = proposals.proposed(former, position);
    if (!content) throw asError(proposalNotFound(former.id));
    return { namespace, key, content: content === 'delete' ? content : asRequested(content), ifVersion: undefined };
  });
}

export function onApprove(request: ApproveRequest, call: ProposalCall): void {
  call.require(...permissionsFor('approve', undefined));
  move(request, { move: 'approve' }, call);
}

export function onWithdraw(request: WithdrawRequest, call: ProposalCall): void {
  const { author, reason } = request;
  checkLabel(author, 'author');
  checkLabel(reason, 'reason');
  requireWriterOrApprover(call);
  move(request, { move: 'withdraw', author, reason }, call);
}

export function onResume(request: ApproveRequest, call: ProposalCall): void {
  requireWriterOrApprover(call);
  move(request, { move: 'resume' }, call);
}

function requireWriterOrApprover(call: ProposalCall): void {
  const approverPermissions = permissionsFor('approve', undefined);
  call.require(
    ...(call.caller.denialOf(approverPermissions) ? permissionsFor('write', undefined) : approverPermissions),
  );
}

export function onReject(request: WithdrawRequest, call: ProposalCall): void {
  const { reason } = request;
  checkLabel(request.author, 'author');
  checkLabel(reason, 'reason');
  call.require(...permissionsFor('approve', undefined));
  const author = request.author || call.caller.origin.address;
  move(request, { move: 'reject', author, reason }, call);
}

function move({ id, requestId }: ApproveRequest, how: ProposalMove, call: ProposalCall): void {
  checkRequestId(requestId);
  runAsync(call, async () => {
    for (let attempt = 1; ; attempt++) {
      await readBarrier(call);
      const proposal = proposalOf(call, id, 'read');
      if (how.move === 'approve') await checkProposedDeletions(call, proposal);
      const remerged = await remerge(call.machine, proposal, how, call.waitUntil);
      const command = { kind: 'proposalMove', ...how, id, names: proposal.changes.map(fullName), remerged } as const;
      if (await tryApply(call, command, requestId, attempt)) break;
    }
    replyWith(call, id);
  });
}
