/**
 * A proposal's layers and dependents may change while it is pending or active. The state machine cannot merge
 * documents, so the member that submits a transition merges them again and includes the result in the command.
 */

import { message } from '../../model/messages/message.js';
import type { Proposal } from '../../model/proposal.js';
import type { ConfigChange, Publication } from '../../model/publication.js';
import { isSecret } from '../../model/secret.js';
import type { Parts } from '../parts.js';
import type { ErrorResult } from '../types.js';
import { checkFresh, staleError } from './staleness.js';

export interface Remerged extends Publication {
  /** Why the merge or a schema check failed. If set, `changes` is empty. */
  readonly obstacle?: string | undefined;
}

interface State {
  readonly proposals: Pick<Parts['proposals'], 'remergesLayers' | 'pending' | 'findConflict'>;
  readonly rules: Pick<Parts['rules'], 'mergedAt'>;
}

/**
 * Returns the proposal's direct changes that must be merged before it is next published, or none if it has no layers.
 */
export function changesToMerge({ proposals, rules }: State, proposal: Proposal): ConfigChange[] {
  if (!proposals.remergesLayers || proposals.findConflict(proposal)) return [];
  const changes = proposal.changes.flatMap(({ namespace, key, derived }, position): ConfigChange | [] => {
    const content = derived ? undefined : proposals.pending(proposal, position);
    // Secrets cannot have or be layers, and stay encrypted.
    if (!content || (content !== 'delete' && isSecret(content))) return [];
    return { namespace, key, content, ifVersion: undefined };
  });
  const involvesLayers = (change: ConfigChange) =>
    rules.mergedAt(change) > 0 || (change.content !== 'delete' && change.content.source !== undefined);
  return changes.some(involvesLayers) ? changes : [];
}

/**
 * Returns PUBLICATION_STALE if the proposal or any input of its merge has changed. The submitting member then merges
 * again.
 */
export function checkRemerged(parts: Parts, proposal: Proposal, remerged?: Remerged): ErrorResult | undefined {
  const isNeeded = changesToMerge(parts, proposal).length > 0;
  if (!isNeeded && !remerged) return undefined;
  if (!isNeeded || !remerged || parts.proposals.changedAt(proposal.id) > (remerged.preparedAt ?? 0))
    return staleError(message('proposalChanged', proposal.id));
  return remerged.obstacle ? undefined : checkFresh(parts, remerged, false);
}
