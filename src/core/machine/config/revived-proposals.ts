import { message } from '../../model/messages/message.js';
import { isHeld, isScheduled } from '../../model/proposal.js';
import type { Parts } from '../parts.js';
import { replaySince } from '../replay-levels.js';

/**
 * Holds the scheduled proposals after a fork. The abandoned era may have withdrawn them, or removed their authors.
 * Temporary changes are still reverted.
 */
export function holdRevivedProposals({ level, proposals, keys }: Parts, atMs: number): void {
  if (level < replaySince.heldProposals) return;
  for (const { id } of proposals.openHeads().reverse()) {
    const proposal = proposals.get(id);
    if (!proposal || !isScheduled(proposal) || isHeld(proposal)) continue;
    // Without `isDue`, no approval publishes it. Once it is resumed, the leader finds again that its time has come.
    proposals.write({ ...proposal, isDue: false, heldAtMs: atMs, why: message('heldAfterFork') });
    keys.commit();
  }
}
