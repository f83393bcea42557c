import type { Proposal } from '../../wire/http/proposals.js';
import { now } from '../data/live.js';
import { useStore } from '../data/store.js';
import { ahead, clock } from '../text/times.js';
import { count } from '../text/words.js';
import { State } from '../ui/state.js';

export function missingApprovals({ approvalsNeeded, approvers }: Proposal): number {
  return Math.max(0, approvalsNeeded - approvers.length);
}

/** Describes a proposal's state as a phrase that follows "Proposal 12". */
export function statusOf(proposal: Proposal, now: number): string {
  const { state, atMs, untilMs = 0 } = proposal;
  const lacking = missingApprovals(proposal);
  if (proposal.held) return 'is held';
  if (state === 'WAITING' && lacking > 0) return `is waiting for ${count(lacking, 'approval')}`;
  return {
    WAITING: atMs && atMs > now ? `is due ${ahead(atMs - now)}` : 'is due',
    TEMPORARY: `is published until ${clock(untilMs, now)}`,
    OUTDATED: 'is outdated',
    PUBLISHED: 'was published',
    EXPIRED: 'has expired',
    WITHDRAWN: proposal.rejectedBy ? 'was rejected' : 'was withdrawn',
  }[state];
}

export function ProposalState({ of }: { of: Proposal }) {
  const text = statusOf(of, useStore(now));
  if (of.state === 'OUTDATED' || of.held) return <State tone="warn">{text}</State>;
  if (of.state === 'PUBLISHED') return <State tone="ok">{text}</State>;
  return (
    <State tone="rest" icon={of.state === 'WAITING' || of.state === 'TEMPORARY' ? 'lease' : 'out'}>
      {text}
    </State>
  );
}
