/**
 * Publishes proposals and undoes temporary ones. The caller commits the revision.
 */

import { revision } from '../../../base/ids.js';
import { fullName } from '../../model/config-keys.js';
import { legacyText, type Message, message, nested, verbatim } from '../../model/messages/message.js';
import { type Proposal, type ProposedChange, permissionsFor, proposerOf } from '../../model/proposal.js';
import type { ConfigChange, Publication, VersionLabel } from '../../model/publication.js';
import { failure } from '../failure.js';
import { type ChangeScope, checkScope, scopes } from '../gate.js';
import type { Parts } from '../parts.js';
import { beginRelease, checkRelease } from '../releases/releasing.js';
import type { ErrorResult } from '../types.js';
import { approversOf } from './approvals.js';
import { attributeTo } from './attribution.js';
import { checkPublication, writePublication } from './publication.js';
import type { Remerged } from './remerging.js';

/** Returns the publication that a pending or temporary proposal would make now, or a message saying why it cannot. */
export function pendingPublication(parts: Parts, proposal: Proposal, remerged?: Remerged): Publication | string {
  const isUndoing = proposal.state === 'TEMPORARY';
  const obstacle =
    parts.proposals.findConflict(proposal) ??
    (isUndoing ? undefined : checkAuthorPermission(parts, proposal)) ??
    (remerged?.obstacle && verbatim(remerged.obstacle));
  if (obstacle) return obstacle;
  const merged = remerged?.changes ?? [];
  const changes: ConfigChange[] = [];
  for (const [position, { namespace, key, derived }] of proposal.changes.entries()) {
    if (derived && parts.proposals.remergesLayers) continue;
    const content =
      merged.find((each) => each.namespace === namespace && each.key === key)?.content ??
      parts.proposals.pending(proposal, position);
    if (!content) return message('contentNotKept', namespace, key);
    changes.push({ namespace, key, content, ifVersion: undefined, derived: derived || undefined });
  }
  const publication = {
    changes: renumberLayers(parts, [...changes, ...merged.filter(({ derived }) => derived)]),
    preconditions: [],
    preparedAt: remerged?.preparedAt ?? (proposal.publishedAt || proposal.id),
    again: proposal.again || isUndoing,
  };
  const error =
    checkPublication(parts, publication, { stored: true, needsNoReview: true }) ??
    (isUndoing ? undefined : checkScope(parts, scopeOfPending(proposal, publication))) ??
    (proposal.terms.plan && checkRelease(parts, publication));
  if (error?.reason !== 'RELEASE_RUNNING') return error?.message ?? publication;
  const { namespace = '', key = '', release = '' } = error.metadata;
  return message('blockedByRelease', namespace, key, release);
}

/** A proposal must follow the release policies from the start, but touches nothing until it is published. */
export function scopeOfPending({ terms }: Pick<Proposal, 'terms'>, { changes }: Publication): ChangeScope {
  return terms.override ? scopes.override : { ...scopes.publishing(changes, terms.plan), touches: [] };
}

export function scopeOfPublished({ terms }: Pick<Proposal, 'terms'>, { changes }: Publication): ChangeScope {
  return terms.override ? scopes.override : scopes.ordinary(changes);
}

export const publishesNothing = scopes.exempt('it publishes nothing');

/** A scheduled change must not be published after its author has lost the permission for it. */
function checkAuthorPermission({ auth, wallMs }: Parts, proposal: Proposal): Message | undefined {
  const author = proposal.authors.at(-1);
  if (!auth.enabled || !author) return undefined;
  const permissions = auth.permissionsOf(author.id, wallMs);
  const needs = permissionsFor(proposal.terms.override ? 'override' : 'write', proposal);
  return needs.every((each) => permissions?.allows(each)) ? undefined : message('authorDenied', author.user);
}

/**
 * If a layer is published together with its dependents, sets the layer version that the dependents record. That number
 * is unknown until publication.
 */
function renumberLayers({ documents }: Parts, changes: readonly ConfigChange[]): ConfigChange[] {
  const next = new Map(changes.map((each) => [fullName(each), documents.nextVersion(each.namespace, each.key)]));
  return changes.map((change) => {
    const { content } = change;
    if (content === 'delete' || !content.source) return change;
    const layers = content.source.layers.map((each) => ({
      ...each,
      version: next.get(fullName(each)) ?? each.version,
    }));
    return { ...change, content: { ...content, source: { ...content.source, layers } } };
  });
}

/** Converts a publication's changes to the form in which a proposal stores them. */
export function proposedChanges({ documents }: Parts, { changes }: Publication): ProposedChange[] {
  return changes.map(({ namespace, key, content, derived = false }) => ({
    namespace,
    key,
    deleted: content === 'delete',
    derived,
    base: documents.stableVersion(namespace, key),
    version: 0,
  }));
}

/** Publishes the proposal and returns the new version of each changed document. */
export function publishProposal(parts: Parts, proposal: Proposal, publication: Publication): number[] {
  const { plan, untilMs, override } = proposal.terms;
  const approvers = approversOf(parts, proposal).map(({ user }) => user);
  const approved = approvers.length > 0 ? `, approved by ${approvers.join(', ')}` : '';
  const stated = labelOf(parts, proposal, override ? `, without review (${override})` : approved);
  // The caller is the last approver or the leader's timer, but the change is the proposer's.
  const label = attributeTo(proposerOf(proposal), parts, { ...stated, commit: proposal.commit });
  const changes = parts.proposals.remergesLayers ? proposedChanges(parts, publication) : proposal.changes;
  const versions = plan
    ? beginRelease(parts, publication, label, plan, proposal.madeBy)
    : writePublication(parts, publication, label);
  parts.proposals.write({
    ...proposal,
    changes: changes.map((change, i) => ({ ...change, version: versions[i] ?? 0 })),
    state: untilMs ? 'TEMPORARY' : 'PUBLISHED',
    publishedAt: revision(parts.keys.revision + 1),
  });
  return versions;
}

/**
 * Restores the stable versions from before a temporary proposal, unless that would overwrite someone else's change.
 * @param user who withdraws the proposal, or who proposed it if it has expired
 * @returns the new versions, or a message describing a transient obstacle, in which case nothing was written
 */
export function undoProposal(
  parts: Parts,
  proposal: Proposal,
  reason: Message,
  user: string | undefined,
  remerged?: Remerged,
): number[] | string {
  const publication = pendingPublication(parts, proposal, remerged);
  if (typeof publication === 'string') {
    if (parts.proposals.remergesLayers && !parts.proposals.findConflict(proposal)) return publication;
    parts.proposals.write({ ...proposal, state: 'PUBLISHED', why: message('notReverted', nested(publication)) });
    return [];
  }
  // A version's comment is plain text, so it needs the wording that all members agree on.
  const stated = labelOf(parts, { ...proposal, comment: legacyText(reason) }, ' has ended');
  const restored = proposal.changes.flatMap(({ namespace, key, derived, base }) =>
    derived || base === 0 ? [] : { namespace, key, version: base },
  );
  const label = attributeTo(user, parts, stated, restored);
  const versions = writePublication(parts, publication, label);
  parts.proposals.write({ ...proposal, state: 'EXPIRED', why: reason });
  return versions;
}

/** Puts the proposal's id and approvers in the version comment, so that every history view shows them. */
function labelOf({ wallMs }: Parts, { id, author, statedAuthor, comment }: Proposal, how: string): VersionLabel {
  return {
    author: statedAuthor ?? author,
    comment: `proposal ${id}${how}${comment && `: ${comment}`}`,
    publishedAtMs: wallMs,
  };
}

export function proposalNotFound(id: number): ErrorResult {
  return failure('PROPOSAL_NOT_FOUND', message('proposalNotFound', id), { id: String(id) });
}

export function proposalEnded({ id, state, why }: Proposal): ErrorResult {
  return failure('PROPOSAL_ENDED', message('proposalClosed', id, state, nested(why)), { id: String(id), state });
}
