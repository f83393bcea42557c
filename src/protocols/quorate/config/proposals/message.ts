import { REVERT_CANCELED } from '../../../../base/documents/temporary-change.js';
import { approvalsNeeded, approversOf, withoutLapsedApprovals } from '../../../../core/machine/config/approvals.js';
import { need } from '../../../../core/model/grant.js';
import { displayText } from '../../../../core/model/messages/display.js';
import { isHeld, isUnpublished, type Proposal, proposerOf } from '../../../../core/model/proposal.js';
import type { Access } from '../../../../server/call/access.js';
import { rolloutMessage } from '../../../../validation/rollout.js';
import { ProposalState } from '../../../../wire/proto/gen/quorate/v1/ProposalState.js';
import { _quorate_v1_Release_State as State } from '../../../../wire/proto/gen/quorate/v1/Release.js';
import type { ProposalIn, ProposedChangeIn } from '../../../../wire/proto/gen/quorate.js';
import { documentOf } from '../document.js';

/** The level of detail to return for each proposed change. */
export type Detail = 'names' | 'contents' | 'secrets';

export function proposalMessage(call: Access, proposal: Proposal, detail: Detail): ProposalIn {
  const { machine } = call;
  const { id, namespace, state, terms, author, comment, proposedAtMs } = proposal;
  // Look for a conflicting change now. Publishing a document does not update its pending proposals, so a stored
  // proposal is not marked outdated until it comes due.
  const overtaken = state === 'WAITING' || state === 'TEMPORARY' ? machine.proposals.findConflict(proposal) : undefined;
  const isPending = isUnpublished(proposal);
  const approvers = isPending ? approversOf(machine, withoutLapsedApprovals(machine, proposal)) : proposal.approvers;
  const release =
    terms.plan && proposal.publishedAt ? machine.releases.get(namespace, proposal.publishedAt) : undefined;
  return {
    id,
    namespace,
    state: ProposalState[`PROPOSAL_${overtaken && isPending ? 'OUTDATED' : state}`],
    why: `${overtaken && !isPending ? REVERT_CANCELED : ''}${displayText(overtaken ?? proposal.why)}`,
    changes: changeMessages(call, proposal, detail),
    author,
    comment,
    proposedAtMs,
    atMs: terms.atMs,
    untilMs: terms.untilMs,
    authors: proposal.authors.map(({ user }) => user),
    approvers: approvers.map(({ user }) => user),
    approvalsNeeded: isPending ? approvalsNeeded(machine, proposal) : terms.approvals,
    override: terms.override,
    rollout: terms.plan && rolloutMessage(terms.plan),
    revision: proposal.publishedAt,
    releaseState: release && State[release.state],
    commit: proposal.commit,
    rejectedBy: proposal.rejectedBy,
    token: proposal.madeBy?.[0]?.token,
    held: isHeld(proposal) && !overtaken,
  };
}

function changeMessages(call: Access, proposal: Proposal, detail: Detail): ProposedChangeIn[] {
  const { comment, commit, publishedAt: revision } = proposal;
  const label = { author: proposal.statedAuthor ?? proposal.author, user: proposerOf(proposal), comment, commit };
  return proposal.changes.flatMap(({ base: baseVersion, ...change }, position): ProposedChangeIn | [] => {
    if (!call.permissions.allows(need.document('read', change.namespace, change.key))) return [];
    const content = detail !== 'names' && call.machine.proposals.proposed(proposal, position);
    if (!content || content === 'delete') return { ...change, baseVersion };
    const version = { ...change, ...content, ...label, revision, publishedAtMs: 0 };
    const document = documentOf(version, true, detail === 'secrets' ? call : undefined);
    return { ...change, baseVersion, document };
  });
}
