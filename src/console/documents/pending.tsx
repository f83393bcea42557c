/** Notices about a document's releases and open proposals. */

import type { DocumentSummary } from '../../wire/http/documents.js';
import { inProgress } from '../data/in-progress.js';
import { now } from '../data/live.js';
import { useStore } from '../data/store.js';
import { statusOf } from '../proposals/proposal-state.js';
import { progressOf } from '../releases/release-state.js';
import { useRelease } from '../releases/use-release.js';
import { count, sentence } from '../text/words.js';
import { Notice } from '../ui/notice.js';
import { type DocumentName, fullName, proposalHref, releaseHref } from './names.js';

const maxProposals = 3;

export function ReleaseNotice({ version: { namespace, version }, id }: { version: DocumentSummary; id: number }) {
  const release = useRelease(namespace, String(id)).data;
  if (!release || release.state === 'FOR_ALL') return null;
  return (
    <Notice tone={release.byGuard && release.state !== 'RUNNING' ? 'warn' : 'calm'}>
      Version {version}: <a href={releaseHref(release)}>release {id}</a> {progressOf(release)}. {sentence(release.why)}
    </Notice>
  );
}

export function ProposalNotices({ name }: { name: DocumentName }) {
  const time = useStore(now);
  const own = useStore(inProgress).proposals.filter(({ changes }) =>
    changes.some((each) => fullName(each) === fullName(name)),
  );
  if (own.length === 0) return null;
  return (
    <Notice>
      {own.slice(0, maxProposals).map((each) => (
        <span key={each.id}>
          <a href={proposalHref(each)}>Proposal {each.id}</a> {statusOf(each, time)}.{' '}
        </span>
      ))}
      {own.length > maxProposals &&
        `${count(own.length - maxProposals, 'more proposal is', 'more proposals are')} open. `}
      {own.some(({ state }) => state === 'WAITING') && 'Changing the document makes pending proposals outdated.'}
    </Notice>
  );
}
