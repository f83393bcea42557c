import { present } from '../../../base/assert.js';
import { ANONYMOUS, revision } from '../../../base/ids.js';
import { limits } from '../../../base/limits.js';
import { groupIn, type WithContext } from '../../model/change-context.js';
import { fullName } from '../../model/config-keys.js';
import { message } from '../../model/messages/message.js';
import {
  authorOf,
  contentKey,
  isUnpublished,
  type Proposal,
  type ProposalTerms,
  permissionsFor,
} from '../../model/proposal.js';
import type { Publication, VersionLabel } from '../../model/publication.js';
import { isSecret } from '../../model/secret.js';
import { madeByCaller } from '../auth/authorship.js';
import { undoOfPublication } from '../changes/undo-rules.js';
import { approvalsNeeded, isReady, signatureOf } from '../config/approvals.js';
import {
  proposalEnded,
  proposalNotFound,
  proposedChanges,
  publishesNothing,
  publishProposal,
  scopeOfPending,
  scopeOfPublished,
} from '../config/proposing.js';
import { checkPublication, growthOfPublication } from '../config/publication.js';
import { publicationFromMessage, publicationToMessage } from '../config/publication-message.js';
import { reviewNeedsUsers } from '../config/review.js';
import { failure, levelTooLow } from '../failure.js';
import { checkScope } from '../gate.js';
import type { Parts } from '../parts.js';
import { OVERDRAFT_FACTOR } from '../quotas/ceilings.js';
import { checkUserQuota, demandOf } from '../quotas/demand.js';
import { bytesOfContent, checkPublicationQuota } from '../quotas/publication-quota.js';
import { permissionsToBypass } from '../releases/policy.js';
import { checkRelease } from '../releases/releasing.js';
import { replaySince } from '../replay-levels.js';
import type { ErrorResult } from '../types.js';
import type { CommandType } from './command-type.js';

/** Creates a proposal. The proposal's id is the revision that this command creates. */
export interface ProposeCommand extends Publication, VersionLabel, WithContext {
  readonly kind: 'propose';
  readonly terms: ProposalTerms;
  /** The id of the proposal that this one supersedes and withdraws, or 0 for none. */
  readonly replaces: number;
}

export const propose: CommandType<'propose', ProposeCommand> = {
  toMessage: (command) => ({
    publication: publicationToMessage(command),
    terms: JSON.stringify(command.terms),
    replaces: command.replaces,
  }),
  fromMessage: ({ publication, terms, replaces }) => ({
    kind: 'propose',
    ...publicationFromMessage(present(publication ?? undefined, 'a propose command must contain a publication')),
    terms: JSON.parse(terms) as ProposalTerms,
    replaces,
  }),
  missingPermission: (permissions, command, parts) =>
    [
      ...permissionsFor(command.terms.override ? 'override' : 'write', command),
      ...permissionsFor('write', parts.proposals.get(command.replaces)),
      ...(command.terms.override ? permissionsToBypass(parts, command.changes) : []),
    ].find((each) => !permissions.allows(each)),
  validate(parts, command) {
    if (parts.level < replaySince.proposals) return levelTooLow('proposals need all members to know them');
    const superseded = parts.proposals.get(command.replaces);
    const invalid = checkChanges(parts, command) ?? checkSuperseded(command.replaces, superseded);
    return invalid ?? checkAuthors(parts, proposalOf(parts, command, superseded));
  },
  check(parts, command) {
    const superseded = parts.proposals.get(command.replaces);
    return checkLimits(parts, proposalOf(parts, command, superseded), command, superseded);
  },
  scope(parts, command) {
    const proposal = proposalOf(parts, command, parts.proposals.get(command.replaces));
    return isReady(parts, proposal) ? scopeOfPublished(proposal, command) : publishesNothing;
  },
  timeline: { entries: ['document', 'release'], omits: ['proposals'] },
  undo: undoOfPublication,
  apply(parts, command) {
    const superseded = parts.proposals.get(command.replaces);
    const proposal = proposalOf(parts, command, superseded);
    const error = checkLimits(parts, proposal, command, superseded);
    if (error) return error;
    if (superseded)
      parts.proposals.write({ ...superseded, state: 'WITHDRAWN', why: message('superseded', proposal.id) });
    const versions = isReady(parts, proposal)
      ? publishProposal(parts, proposal, command)
      : storePending(parts, proposal, command);
    parts.keys.commit();
    return { kind: 'configPublish', versions };
  },
  // A proposal that only deletes is exempt from the quota, or nobody could free space in a namespace that requires
  // review.
  growth(parts, command) {
    const growth = growthOfPublication(parts, command);
    return growth.kind === 'none' ? growth : { ...growth, kind: 'new' };
  },
};

function checkLimits(
  parts: Parts,
  proposal: Proposal,
  command: ProposeCommand,
  superseded: Proposal | undefined,
): ErrorResult | undefined {
  return checkOpenLimit(parts, proposal, superseded) ?? checkProposalQuota(parts, proposal, command, superseded);
}

function checkChanges(parts: Parts, command: ProposeCommand): ErrorResult | undefined {
  const { plan, untilMs } = command.terms;
  return (
    checkPublication(parts, command, { needsNoReview: true }) ??
    checkScope(parts, scopeOfPending(command, command)) ??
    (plan && checkRelease(parts, command)) ??
    (untilMs ? (checkUndoable(parts, command) ?? checkNotTemporary(parts, command)) : undefined)
  );
}

function checkUndoable({ documents, secrets }: Parts, { changes }: Publication): ErrorResult | undefined {
  const sealed = changes.find(
    ({ namespace, key, content }) =>
      content !== 'delete' &&
      isSecret(content) &&
      documents.currentVersion(namespace, key) > 0 &&
      !secrets.has(namespace, key),
  );
  if (!sealed) return undefined;
  return failure('INVALID_FIELD', message('temporarySecret', fullName(sealed)), {
    field: 'until',
  });
}

/** Rejects stacked temporary values: undoing the second one would restore the first one's value permanently. */
function checkNotTemporary({ proposals }: Parts, { changes }: Publication): ErrorResult | undefined {
  for (const change of changes) {
    if (change.derived && proposals.remergesLayers) continue;
    const id = proposals.activeTemporary(change)?.id;
    if (id === undefined) continue;
    const reason = message('alreadyTemporary', fullName(change), id);
    return failure('INVALID_FIELD', reason, { field: 'until' });
  }
  return undefined;
}

function checkSuperseded(id: number, superseded: Proposal | undefined): ErrorResult | undefined {
  if (!superseded) return id === 0 ? undefined : proposalNotFound(id);
  return isUnpublished(superseded) ? undefined : proposalEnded(superseded);
}

function checkAuthors({ auth }: Parts, { authors, terms }: Proposal): ErrorResult | undefined {
  if (authors.length > 0 || terms.approvals === 0) return undefined;
  if (!auth.enabled) return reviewNeedsUsers();
  return failure('LOGIN_REQUIRED', message('anonymousProposer'));
}

function checkOpenLimit(parts: Parts, proposal: Proposal, superseded: Proposal | undefined): ErrorResult | undefined {
  const { namespace, terms } = proposal;
  if (isReady(parts, proposal) && !terms.untilMs) return undefined;
  const open = parts.proposals.heads(namespace).filter(({ id, isOpen }) => isOpen && id !== superseded?.id);
  if (open.length < limits.openProposals) return undefined;
  const reason = message('tooManyProposals', namespace, open.length);
  return failure('TOO_MANY_PROPOSALS', reason, { namespace });
}

function checkProposalQuota(
  parts: Parts,
  proposal: Proposal,
  command: ProposeCommand,
  superseded: Proposal | undefined,
): ErrorResult | undefined {
  const author = authorOf(proposal);
  const staysOpen = !isReady(parts, proposal) || proposal.terms.untilMs > 0;
  const replacesOwn = superseded !== undefined && authorOf(superseded) === author;
  const caller = author === ANONYMOUS ? ANONYMOUS : parts.principal;
  const error = staysOpen && !replacesOwn ? checkUserQuota(parts, 'proposals', 1, caller) : undefined;
  return (
    error ?? checkPublicationQuota(parts, command, proposal.terms.plan) ?? checkStoredContent(parts, proposal, command)
  );
}

/** A publication that prunes history is accepted at a full quota. Its proposals prune nothing, so they need a limit. */
function checkStoredContent(parts: Parts, proposal: Proposal, { changes }: Publication): ErrorResult | undefined {
  const demand = demandOf(parts);
  for (const [position, { content }] of changes.entries())
    if (content !== 'delete') demand?.put(contentKey(proposal, position), bytesOfContent(content));
  return demand?.check(OVERDRAFT_FACTOR);
}

function proposalOf(parts: Parts, command: ProposeCommand, superseded: Proposal | undefined): Proposal {
  const { terms } = command;
  const { namespace } = present(command.changes[0], 'a proposal must contain at least one change');
  const author = signatureOf(parts);
  return {
    namespace,
    id: revision(parts.keys.revision + 1),
    changes: proposedChanges(parts, command),
    again: command.again ?? false,
    terms: { ...terms, approvals: approvalsNeeded(parts, { namespace, terms }) },
    author: author?.user ?? command.author,
    comment: command.comment,
    proposedAtMs: command.publishedAtMs,
    authors: author ? [...(superseded?.authors.filter(({ id }) => id !== author.id) ?? []), author] : [],
    approvers: [],
    isDue: terms.atMs === 0,
    state: 'WAITING',
    why: '',
    publishedAt: revision(0),
    ...(parts.level >= replaySince.provenance && {
      statedAuthor: author && command.author && command.author !== author.user ? command.author : undefined,
      commit: command.commit,
    }),
    ...(parts.level >= replaySince.fullTimeline && { partOf: groupIn(command.context) }),
    ...madeByCaller(parts),
  };
}

function storePending({ proposals }: Parts, proposal: Proposal, { changes }: Publication): [] {
  proposals.write(proposal);
  for (const [position, { content }] of changes.entries())
    if (content !== 'delete') proposals.writeContent(proposal, position, content);
  return [];
}
