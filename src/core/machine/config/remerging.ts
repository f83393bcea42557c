/**
 * The layers and dependents of a proposal may change while it waits or is in effect. The state machine cannot merge, so the member that moves the proposal merges
 * them again, and the command carries the result.
 */
import type { Proposal } from '../../model/proposal.js';
import type { ConfigChange, Publication } from '../../model/publication.js';
import { isSecret } from '../../model/secret.js';
import type { Parts } from '../parts.js';
import type { ErrorResult } from '../types.js';
import { checkFresh, stale } from './staleness.js';

export interface Remerged extends Publication {
  /** The reason why the merge or a schema check failed. There are no changes then. */
  readonly obstacle?: string | undefined;
}

interface State {
  readonly proposals: Pick<Parts['proposals'], 'mergesAgain' | 'pending' | 'overtaken'>;
  readonly rules: Pick<Parts['rules'], 'mergedAt'>;
}

/** Returns the named changes that the proposal's next publication must merge, or none if no layers are involved. */
export function changesToMerge({ proposals, rules }: State, proposal: Proposal): ConfigChange[] {
  if (!proposals.mergesAgain || proposals.overtaken(proposal)) return [];
  const changes = proposal.changes.flatMap(({ namespace, key, derived }, position): ConfigChange | [] => {
    const content = derived ? undefined : proposals.pending(proposal, position);
    // Secrets neither are nor have layers, and stay encrypted.
    if (!content || (content !== 'delete' && isSecret(content))) return [];
    return { namespace, key, content, ifVersion: undefined };
  });
  const involvesLayers = (change: ConfigChange) =>
    rules.mergedAt(change) > 0 || (change.content !== 'delete' && change.content.source !== undefined);
  return changes.some(involvesLayers) ? changes : [];
}

/** Makes the member merge again if the proposal, or anything that went into the merge, has changed since. */
export function checkRemerged(parts: Parts, proposal: Proposal, remerged?: Remerged): ErrorResult | undefined {
  const isNeeded = changesToMerge(parts, proposal).length > 0;
  if (!isNeeded && !remerged) return undefined;
  if (!isNeeded || !remerged || parts.proposals.changedAt(proposal.id) > (remerged.preparedAt ?? 0))
    return stale(`proposal ${proposal.id} or its layers have changed meanwhile`);
  return remerged.obstacle ? undefined : checkFresh(parts, remerged, false);
}
