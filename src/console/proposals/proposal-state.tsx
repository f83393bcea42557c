import { isRevertCanceled } from '../../base/documents/temporary-change.js';
import type { Proposal } from '../../wire/http/proposals.js';
import { now } from '../data/live.js';
import { useStore } from '../data/store.js';
import { ahead, clock } from '../text/times.js';
import { count } from '../text/words.js';
import { State } from '../ui/state.js';

export function missingApprovals({ approvalsNeeded, approvers }: Proposal): number {
  return Math.max(0, approvalsNeeded - approvers.length);
}

const releaseTexts = {
  RUNNING: 'is being released',
  WAITING: 'is being released',
  FOR_ALL: 'was published',
  TAKEN_BACK: 'was aborted during its release',
};

/** A proposal with a rollout is PUBLISHED as soon as its release starts. */
function publishedText({ rollout, releaseState }: Proposal): string {
  if (!rollout) return 'was published';
  return releaseState ? releaseTexts[releaseState] : 'started a release';
}

/** Describes a proposal's state as a phrase that follows "Proposal 12". */
export function statusOf(proposal: Proposal, now: number): string {
  const { state, atMs, untilMs = 0 } = proposal;
  const lacking = missingApprovals(proposal);
  if (proposal.held) return 'is held';
  if (isRevertCanceled(proposal)) return 'is published, and will not be reverted';
  if (state === 'WAITING' && lacking > 0) return `is waiting for ${count(lacking, 'approval')}`;
  return {
    WAITING: atMs && atMs > now ? `is due ${ahead(atMs - now)}` : 'is due',
    TEMPORARY: `is published until ${clock(untilMs, now)}`,
    OUTDATED: 'is outdated',
    PUBLISHED: publishedText(proposal),
    EXPIRED: 'has expired',
    WITHDRAWN: proposal.rejectedBy ? 'was rejected' : 'was withdrawn',
  }[state];
}

export function ProposalState({ of }: { of: Proposal }) {
  const text = statusOf(of, useStore(now));
  if (of.state === 'OUTDATED' || of.held) return <State tone="warn">{text}</State>;
  if (of.state === 'PUBLISHED' && (!of.rollout || of.releaseState === 'FOR_ALL'))
    return <State tone="ok">{text}</State>;
  const isOpen = [of.state, of.releaseState].some(
    (each) => each === 'WAITING' || each === 'RUNNING' || each === 'TEMPORARY',
  );
  return (
    <State tone="rest" icon={isOpen ? 'lease' : 'out'}>
      {text}
    </State>
  );
}
