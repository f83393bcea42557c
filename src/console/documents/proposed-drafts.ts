/**
 * The drafts that this tab has proposed. The cluster discards the content of a rejected proposal, so it becomes a draft
 * again here.
 */
import { ApiError, api } from '../data/api.js';
import { inProgress, inProgressRead } from '../data/in-progress.js';
import { Store } from '../data/store.js';
import { type Draft, hasDraft, isSecret, keepDraft } from './drafts.js';

interface Proposed {
  readonly id: number;
  readonly drafts: readonly Draft[];
  readonly isRejected?: boolean;
}

const maxProposals = 50;

export const proposed = new Store<readonly Proposed[]>([]);

inProgressRead.subscribe((read) => {
  if (!read?.data) return;
  const open = new Set(inProgress.value.proposals.map(({ id }) => id));
  for (const each of proposed.value) if (!each.isRejected && !open.has(each.id)) void settle(each);
});

/** Secrets are left out, so that they do not stay in memory once they are submitted. */
export function keepProposed(id: number, sent: readonly Draft[]): void {
  const drafts = sent.filter((draft) => !isSecret(draft));
  if (drafts.length > 0) proposed.set([...proposed.value, { id, drafts }].slice(-maxProposals));
}

export function proposedDrafts(id: number): readonly Draft[] {
  return proposed.value.find((each) => each.id === id)?.drafts ?? [];
}

/** Restores or releases the drafts of a proposal that is no longer listed as open. */
async function settle(entry: Proposed): Promise<void> {
  const proposal = await api('GET /proposals/{id}', { id: String(entry.id), stale: true }).catch(ApiError.of);
  // After an error, the next refresh of the list asks again.
  if (proposal instanceof ApiError || !proposed.value.includes(entry)) return;
  if (proposal.state === 'WAITING' || proposal.state === 'OUTDATED') return;
  const others = proposed.value.filter((each) => each !== entry);
  if (proposal.rejectedBy === undefined) return proposed.set(others);
  for (const draft of entry.drafts) if (!hasDraft(draft)) keepDraft(draft);
  proposed.set([...others, { ...entry, isRejected: true }]);
}
