/** The freezes, and the releases and proposals that wait for a person. */
import type { FreezeFacts, ProposalFacts, ReleaseFacts } from '../../base/conditions/changes.js';
import type { Facts } from '../../base/conditions/table.js';
import { wallNow } from '../../base/wall-clock.js';
import type { ProposalHead } from '../../core/machine/config/proposal-table.js';
import type { StateMachine } from '../../core/machine/state-machine.js';
import { need } from '../../core/model/grant.js';
import { displayText } from '../../core/model/messages/display.js';
import { withoutQuote } from '../../core/model/messages/message.js';
import type { Permissions } from '../../core/model/permissions.js';
import { isHeld, isUnpublished, permissionsFor } from '../../core/model/proposal.js';

export function changeFacts(
  machine: StateMachine,
  permissions: Permissions,
): Pick<Facts, 'freezes' | 'releases' | 'proposals'> {
  return {
    freezes: visibleFreezes(machine, permissions),
    releases: waitingReleases(machine, permissions),
    proposals: stoppedProposals(machine, permissions),
  };
}

export function visibleFreezes({ rules }: StateMachine, permissions: Permissions): FreezeFacts[] {
  const isVisible = (namespace: string) =>
    permissions.allows(need.some(need.documents('read', namespace, ''))) ||
    permissions.allows(need.some(need.services('read', namespace)));
  const nowMs = wallNow();
  return [...rules.configuredNamespaces()].sort().flatMap((namespace) => {
    const freeze = rules.freezeOf(namespace, nowMs);
    return freeze && isVisible(namespace) ? { namespace, ...freeze } : [];
  });
}

function waitingReleases({ releases }: StateMachine, permissions: Permissions): ReleaseFacts[] {
  return releases.open().flatMap(({ namespace, id, state, versions, byGuard, awaitsApproval, why, movedAtMs }) => {
    if (state !== 'WAITING') return [];
    const readable = versions.find(({ key }) => permissions.allows(need.document('read', namespace, key)));
    if (!readable) return [];
    return {
      namespace,
      id,
      key: readable.key,
      waitsFor: awaitsApproval ? 'approval' : byGuard ? 'decision' : 'resumption',
      // A consumer's error may quote the document.
      why: byGuard ? displayText(withoutQuote(why)) : why,
      sinceMs: movedAtMs,
    };
  });
}

/** Saves parsing the proposals that only wait for a review. A proposal gets a new head with every change. */
const unscheduled = new WeakSet<ProposalHead>();

function stoppedProposals({ proposals }: StateMachine, permissions: Permissions): ProposalFacts[] {
  return proposals.openHeads().flatMap((head) => {
    const proposal = unscheduled.has(head) ? undefined : proposals.get(head.id);
    if (!proposal?.terms.atMs || !isUnpublished(proposal)) {
      unscheduled.add(head);
      return [];
    }
    const { namespace, id, state } = proposal;
    const obstacle = state === 'OUTDATED' ? proposal.why : proposals.findConflict(proposal);
    if (obstacle === undefined && !isHeld(proposal)) return [];
    const heldAtMs = obstacle === undefined ? proposal.heldAtMs : undefined;
    const mayRead = permissionsFor('read', proposal).every((each) => permissions.allows(each));
    return mayRead ? { namespace, id, why: displayText(obstacle ?? proposal.why), heldAtMs } : [];
  });
}
