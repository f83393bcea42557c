import { byline } from '../../base/documents/provenance.js';
import type { Release } from '../../wire/http/releases.js';
import { ChangeList } from '../documents/change-list.js';
import { namespaceCrumbs } from '../documents/namespace-tabs.js';
import { VersionShares } from '../documents/subscribers.js';
import { quoted, sentence } from '../text/words.js';
import { Commit } from '../ui/commit.js';
import { Head, Section } from '../ui/layout.js';
import { Loading } from '../ui/loading.js';
import { Notice, ReadFailure } from '../ui/notice.js';
import { Time } from '../ui/time.js';
import { CanaryAnalysis } from './canary-analysis.js';
import { Moves } from './moves.js';
import { Progress } from './progress.js';
import { documentsOf, isOpen, progressOf } from './release-state.js';
import { Conditions } from './steps.js';
import { useRelease } from './use-release.js';

/** The release page: its steps, canary analysis and changes. */
export function ReleaseView({ namespace, id }: { namespace: string; id: string }) {
  const live = useRelease(namespace, id, { withJudgements: true });
  const release = live.data;
  const documents = release && documentsOf(release);
  return (
    <>
      <Head
        title={documents ? `Release ${id} of ${documents}` : `Release ${id}`}
        heading={release && `${documents}: release ${id} ${progressOf(release)}`}
        crumbs={namespaceCrumbs(namespace, 'releases')}
        actions={release && <Moves of={release} />}
      >
        {release && (
          <>
            Started {release.author && `by ${byline(release)} `}
            <Time at={release.beganAtMs} />
            <Commit of={release} />
            {quoted(release.comment)}
          </>
        )}
      </Head>
      <ReadFailure what="this release" of={live} />
      {release ? <Details of={release} /> : !live.error && <Loading what="the release" />}
    </>
  );
}

function Details({ of }: { of: Release }) {
  const { namespace, state, byGuard, why } = of;
  const changes = of.versions.map(({ key, base, version }) => ({
    namespace,
    key,
    base,
    after: version,
    note: isOpen(of) && <VersionShares name={{ namespace, key }} />,
  }));
  const diffs = <ChangeList changes={changes} />;
  return (
    <>
      {why && !(byGuard && state === 'RUNNING') && (
        <Notice tone={byGuard && (state === 'WAITING' || state === 'TAKEN_BACK') ? 'warn' : 'calm'}>
          {byGuard ? 'Canary analysis' : byline({ author: of.movedBy, user: of.movedByUser }) || 'Someone'},{' '}
          <Time at={of.movedAtMs} />: {sentence(why)}
          {state === 'TAKEN_BACK' &&
            ' The canaries are back on the stable version. To fix the content, open the version in the history.'}
        </Notice>
      )}
      <Section title={of.byHand ? 'Steps (manual)' : 'Steps'}>
        <Progress of={of} />
        <Conditions of={of.conditions} />
        {of.tolerate && <p class="field">This release tolerates {of.tolerate.join(' and ')}.</p>}
      </Section>
      {of.byHand ? diffs : <CanaryAnalysis of={of}>{diffs}</CanaryAnalysis>}
    </>
  );
}
