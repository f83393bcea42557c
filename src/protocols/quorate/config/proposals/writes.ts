import { since } from '../../../../base/levels.js';
import { limits } from '../../../../base/limits.js';
import { submitPublication } from '../../../../config/pipeline.js';
import { planRelease } from '../../../../config/releases/plan.js';
import { remerge } from '../../../../config/remerge.js';
import { type WishedChange, wishedAgain } from '../../../../config/wish.js';
import type { ProposalMove } from '../../../../machine/commands/proposal-move.js';
import { proposalEnded, proposalNotFound } from '../../../../machine/config/proposing.js';
import { asError } from '../../../../machine/failure.js';
import type { Machine } from '../../../../machine/machine.js';
import { fullName } from '../../../../model/config-keys.js';
import { isUnpublished, needsFor, type Proposal } from '../../../../model/proposal.js';
import type { Publication } from '../../../../model/publication.js';
import { NO_PLACE } from '../../../../model/release.js';
import type { ReleasePlan } from '../../../../model/rollout.js';
import { isSecret } from '../../../../model/secret.js';
import { checkLabel, checkRequestId, invalidField } from '../../../../model/validate.js';
import type { ApproveRequest, ProposeRequest, WithdrawRequest } from '../../../../proto/proposal.js';
import { atLevel } from '../../../../server/level.js';
import { censusOf } from '../../inquiry/census.js';
import { checkProvenance, labelOf, wishOf } from '../publish.js';
import { rolloutOf } from '../releases/rollout.js';
import { type ProposalCall, proposalOf, replyWith } from './reads.js';
import { noTerms, termsOf } from './terms.js';

export function onPropose(request: ProposeRequest, call: ProposalCall): void {
  checkProvenance(request);
  const isRenewal = request.replaces !== 0 && request.changes.length === 0;
  const wish = isRenewal ? undefined : wishOf({ changes: request.changes, preconditions: [] });
  if (new Set(wish?.changes.map(({ namespace }) => namespace)).size > 1)
    throw invalidField('changes', 'of a proposal must be of one namespace');
  call.require(...needsFor(request.override ? 'override' : 'write', wish));
  atLevel(call, since.proposals, () =>
    call.readAt(undefined, (machine) => {
      if (machine.remembers(request.requestId, call.principal)) repeat(request, call);
      else propose(request, wish?.changes, call);
    }),
  );
}

/** Gets the first answer, even if its time has passed by now, and though what it replaces is gone. */
function repeat(request: ProposeRequest, call: ProposalCall): void {
  const nothing: Publication = { changes: [], preconditions: [], preparedAt: call.revision };
  const command = { kind: 'propose', ...nothing, ...labelOf(request), terms: noTerms, replaces: 0 } as const;
  call.apply(command, request.requestId, 'configPublish', (_result, id) => replyWith(call, id));
}

function propose(request: ProposeRequest, given: readonly WishedChange[] | undefined, call: ProposalCall): void {
  const { replaces, requestId } = request;
  const former = replaces === 0 ? undefined : proposalOf(call, replaces, 'write');
  if (former && !isUnpublished(former)) throw asError(proposalEnded(former));
  const terms = termsOf(request, Date.now(), former?.terms);
  const label = labelOf({ requestId, author: request.author, comment: request.comment || (former?.comment ?? '') });
  const changes = former ? amended(changesAgain(call.machine, former), given) : (given ?? []);
  const submit = (plan?: ReleasePlan): void =>
    submitPublication(call, {
      wish: { changes, preconditions: [], again: request.again || former?.again || undefined },
      requestId,
      kind: 'configPublish',
      command: (publication) => ({ kind: 'propose', ...publication, ...label, terms: { ...terms, plan }, replaces }),
      done: (_result, id) => replyWith(call, id),
    });
  const rollout = request.rollout ? rolloutOf(request.rollout) : former?.terms.plan;
  if (!rollout) submit();
  // The leader selects the canaries when the release has begun, by the consumers that there are then.
  else
    call.after(planRelease(call, censusOf(call.replica), changes, rollout), ({ plan }) =>
      submit({ ...plan, limit: NO_PLACE, pins: undefined }),
    );
}

/** What was proposed as a secret stays one, though the document may be none yet. */
function amended(before: readonly WishedChange[], given = before): WishedChange[] {
  const secrets = new Set(before.filter(({ content }) => content !== 'delete' && isSecret(content)).map(fullName));
  return given.map((change) =>
    change.content !== 'delete' && secrets.has(fullName(change))
      ? { ...change, content: { ...change.content, secret: true } }
      : change,
  );
}

function changesAgain({ proposals }: Machine, former: Proposal): WishedChange[] {
  return former.changes.flatMap(({ namespace, key, derived }, position) => {
    if (derived) return [];
    const content = proposals.proposed(former, position);
    if (!content) throw asError(proposalNotFound(former.id));
    return { namespace, key, content: content === 'delete' ? content : wishedAgain(content), ifVersion: undefined };
  });
}

export function onApprove(request: ApproveRequest, call: ProposalCall): void {
  call.require(...needsFor('approve', undefined));
  move(request, { move: 'approve' }, call);
}

export function onWithdraw(request: WithdrawRequest, call: ProposalCall): void {
  const { author, reason } = request;
  checkLabel(author, 'author');
  checkLabel(reason, 'reason');
  const ofApprovers = needsFor('approve', undefined);
  call.require(...(call.denialOf(ofApprovers) ? needsFor('write', undefined) : ofApprovers));
  move(request, { move: 'withdraw', author, reason }, call);
}

/** Where there is a proposal the cluster has the level. */
function move({ id, requestId }: ApproveRequest, how: ProposalMove, call: ProposalCall): void {
  checkRequestId(requestId);
  let tries = 0;
  const prepareAndSend = (): void =>
    call.readAt(undefined, (machine) => {
      const proposal = proposalOf(call, id, 'read');
      const names = proposal.changes.map(fullName);
      const onStale = ++tries < limits.preparations ? prepareAndSend : undefined;
      call.after(remerge(machine, proposal, how, call.waitUntil), (remerged) => {
        const command = { kind: 'proposalMove', ...how, id, names, remerged } as const;
        call.apply(command, requestId, 'configPublish', () => replyWith(call, id), onStale);
      });
    });
  prepareAndSend();
}
