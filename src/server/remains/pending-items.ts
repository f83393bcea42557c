/** Finds the proposals and releases that will still change documents. */

import { formatInstant } from '../../base/text/instant.js';
import { visibleName } from '../../base/text/visible-name.js';
import { approvalsNeeded, approversOf, withoutLapsedApprovals } from '../../core/machine/config/approvals.js';
import type { StateMachine } from '../../core/machine/state-machine.js';
import type { Authorship } from '../../core/model/authorship.js';
import { type DocumentName, fullName } from '../../core/model/config-keys.js';
import { isHeld, type Proposal, permissionsFor, proposerOf } from '../../core/model/proposal.js';
import type { ConfigContent } from '../../core/model/publication.js';
import { someOf } from '../changes/some-of.js';
import { dependencyOf, layerLeaks, referenceItem } from './document-items.js';
import { authorsText, type Finder, type Found, type Search, type Work } from './finder.js';
import type { Author } from './removal.js';

export const proposals: Finder = function* (search) {
  const problemOf = yield* contentProblems(search);
  for (const { id, namespace } of search.machine.proposals.openHeads().reverse()) {
    // The removal of a namespace deletes its own proposals.
    const proposal = !search.removal.namespaces.has(namespace) && search.machine.proposals.get(id);
    yield;
    if (!proposal) continue;
    const cause = authorCause(search, proposal) ?? approverCause(search, proposal);
    if (cause) yield proposalItem(search.machine, proposal, cause);
    else if (search.removal.hasLosers || search.removal.namespaces.size > 0)
      yield* contentItems(search, proposal, problemOf);
  }
};

function authorCause({ machine, removal }: Search, proposal: Proposal): string | undefined {
  const authors = authorsOf(proposal.madeBy, proposerOf(proposal));
  const needs = permissionsFor(proposal.terms.override ? 'override' : 'write', proposal);
  const author = removal.authorAmong(machine.auth, authors, needs);
  return author && `it was made by ${authorsText(authors, author)}`;
}

function approverCause({ machine, removal }: Search, proposal: Proposal): string | undefined {
  if (proposal.state !== 'WAITING') return undefined;
  // Tokens cannot approve.
  const counted = approversOf(machine, withoutLapsedApprovals(machine, proposal));
  const approvers = counted.map(({ user }) => ({ user, token: '' }));
  const approver = removal.authorAmong(machine.auth, approvers, permissionsFor('approve', proposal));
  return approver && `the approval of ${visibleName(approver.user)} still counts`;
}

function* contentItems(search: Search, proposal: Proposal, problemOf: ProblemOf): Iterable<Found | undefined> {
  if (search.machine.proposals.findConflict(proposal)) return;
  for (const [position, change] of proposal.changes.entries()) {
    const content = change.derived ? undefined : search.machine.proposals.pending(proposal, position);
    const problem = content && content !== 'delete' ? yield* problemOf(change, content) : undefined;
    if (!problem) continue;
    if (proposal.state === 'WAITING') {
      yield proposalItem(search.machine, proposal, `its version of ${fullName(change)} ${problem}`);
      return;
    }
    // Withdrawing a temporary change would put that version back at once. Publishing another one cancels the revert.
    const when = `at ${formatInstant(proposal.terms.untilMs)}, proposal ${proposal.id} puts back a version`;
    yield referenceItem(change, `${fullName(change)}: ${when} that ${problem}`);
  }
}

function proposalItem(machine: StateMachine, proposal: Proposal, cause: string): Found {
  const documents = someOf(proposal.changes.filter(({ derived }) => !derived).map(fullName));
  return {
    kind: 'proposal',
    name: String(proposal.id),
    description: `proposal ${proposal.id} for ${documents} ${outlookOf(machine, proposal)}; ${cause}`,
    needs: permissionsFor('read', proposal),
  };
}

function outlookOf(machine: StateMachine, proposal: Proposal): string {
  const { state, terms, authors } = proposal;
  const hasConflict = machine.proposals.findConflict(proposal) !== undefined;
  if (state === 'TEMPORARY' && hasConflict) return 'is published, and will not be reverted';
  if (state === 'TEMPORARY') return `is published, and will be reverted at ${formatInstant(terms.untilMs)}`;
  if (state === 'OUTDATED' || hasConflict) return 'is outdated, but can be renewed';
  const author = machine.auth.enabled ? authors.at(-1) : undefined;
  const needs = permissionsFor(terms.override ? 'override' : 'write', proposal);
  if (author && !needs.every((each) => machine.auth.permissionsOf(author.id, 0)?.allows(each)))
    return 'will not be published without its author, but can be renewed';
  const isApproved = approversOf(machine, proposal).length >= approvalsNeeded(machine, proposal);
  const when = [terms.atMs > 0 && `at ${formatInstant(terms.atMs)}`, !isApproved && 'if it is approved'];
  return [
    isHeld(proposal) ? 'is held, and once resumed will be published' : 'will be published',
    ...when.filter(Boolean),
  ].join(' ');
}

export const releases: Finder = function* (search) {
  const { removal } = search;
  const problemOf = yield* contentProblems(search);
  for (const { id, namespace, versions, madeBy, user } of search.machine.releases.open()) {
    if (removal.namespaces.has(namespace)) continue;
    const changes = versions.flatMap(({ key, version, derived }) => (derived ? [] : { namespace, key, version }));
    const authors = authorsOf(madeBy, user);
    const author = removal.authorAmong(search.machine.auth, authors, permissionsFor('write', { changes }));
    let cause = author && `it was started by ${authorsText(authors, author)}`;
    for (const change of removal.hasLosers || removal.namespaces.size > 0 ? changes : []) {
      const content = cause ? undefined : search.machine.configVersion(namespace, change.key, change.version);
      const problem = content && (yield* problemOf(change, content));
      if (problem) cause = `its version of ${fullName(change)} ${problem}`;
    }
    yield;
    if (!cause) continue;
    const documents = changes.map(fullName);
    const description = `release ${id} of ${someOf(documents)} is open, and canaries use it; ${cause}`;
    const needs = permissionsFor('read', { changes });
    yield { kind: 'release', name: String(id), details: documents.slice(0, 1), description, needs };
  }
};

type ProblemOf = (document: DocumentName, content: ConfigContent) => Work<string | undefined>;

/** Returns a function that says why content that is not yet the stable version belongs on the list. */
function* contentProblems(search: Search): Work<ProblemOf> {
  const leakOf = yield* layerLeaks(search);
  return function* (document, content) {
    yield;
    return dependencyOf(search, content) ?? (yield* leakOf(document, content.source?.layers ?? []));
  };
}

function authorsOf(madeBy: Authorship | undefined, user: string | undefined): readonly Author[] {
  return madeBy ?? (user === undefined ? [] : [{ user, token: undefined }]);
}
