import { useLayoutEffect, useMemo } from 'preact/hooks';
import type { Proposal } from '../../wire/http/proposals.js';
import { api } from '../data/api.js';
import { changesNamespace, outdatesProposal } from '../data/in-progress.js';
import { now } from '../data/live.js';
import { useStore } from '../data/store.js';
import { type Live, useLive } from '../data/use-live.js';
import { ChangeList, type ListedChange } from '../documents/change-list.js';
import { noContent } from '../documents/content.js';
import { fullName, proposalHref, releaseHref } from '../documents/names.js';
import { namespaceCrumbs } from '../documents/namespace-tabs.js';
import { timeZone } from '../documents/plan.js';
import { contentOfDocument } from '../documents/versions.js';
import { navigate } from '../frame/router.js';
import { Conditions, Steps } from '../releases/steps.js';
import { list, quoted, sentence } from '../text/words.js';
import { Commit } from '../ui/commit.js';
import { Fact, Head, Section } from '../ui/layout.js';
import { Loading } from '../ui/loading.js';
import { Notice, ReadFailure } from '../ui/notice.js';
import { Time } from '../ui/time.js';
import { Decisions } from './decisions.js';
import { statusOf } from './proposal-state.js';
import { ReturnedDrafts } from './returned-drafts.js';

/**
 * The proposal page: its changes, approvals and schedule.
 * @param props.namespace Absent at /proposals/{id}, the short link in chat messages, which redirects.
 */
export function ProposalView({ namespace, id }: { namespace?: string; id: string }) {
  const live: Live<Proposal> = useLive(
    () => api('GET /proposals/{id}', { id, stale: true }),
    [id],
    (event) => changesNamespace(event, live.data?.namespace) || outdatesProposal(event, live.data ? [live.data] : []),
  );
  const proposal = live.data;
  const time = useStore(now);
  const home = proposal?.namespace ?? namespace;
  useLayoutEffect(() => {
    if (proposal && !namespace) navigate(proposalHref(proposal), { replace: true });
  }, [proposal]);
  return (
    <>
      <Head
        title={`Proposal ${id}`}
        heading={proposal && `Proposal ${id} ${statusOf(proposal, time)}`}
        crumbs={home ? namespaceCrumbs(home, 'proposals') : [['Configuration', '/config']]}
      >
        {proposal && (
          <>
            Created {proposal.author && `by ${proposal.author} `}
            <Time at={proposal.proposedAtMs} />
            <Commit of={proposal} />
            {quoted(proposal.comment)}
          </>
        )}
      </Head>
      <ReadFailure what="this proposal" of={live} />
      {proposal ? <Details of={proposal} /> : !live.error && <Loading what="the proposal" />}
    </>
  );
}

function Details({ of }: { of: Proposal }) {
  const { namespace, state, why, approvers, approvalsNeeded, atMs, untilMs, rollout, revision } = of;
  return (
    <>
      {why && (
        <Notice tone={of.held || state === 'OUTDATED' || state === 'TEMPORARY' ? 'warn' : 'calm'}>
          {sentence(why)}
        </Notice>
      )}
      <ReturnedDrafts id={of.id} />
      <dl class="facts">
        <Fact name="Approvals">
          {approvalsNeeded > 0 ? `${approvers.length} of ${approvalsNeeded}` : 'none required'}
        </Fact>
        <Fact name="Approved by">{list(approvers, approvers.length)}</Fact>
        <Fact name="Review bypassed">{of.override}</Fact>
        <Fact name="Publish at">{atMs && instant(atMs)}</Fact>
        <Fact name="Revert at">{untilMs && instant(untilMs)}</Fact>
        <Fact name="Rejections allowed">{rollout?.acceptRefusals}</Fact>
        <Fact name="Tolerates">{rollout?.tolerate?.join(' and ')}</Fact>
        <Fact name="Release">
          {rollout && revision && <a href={releaseHref({ namespace, id: revision })}>release {revision}</a>}
        </Fact>
      </dl>
      {rollout && (
        <Section title={rollout.byHand ? 'Steps (manual)' : 'Steps (with canary analysis)'}>
          <Steps steps={rollout.steps} />
          <Conditions of={rollout.conditions} />
        </Section>
      )}
      <ChangeList changes={useMemo(() => of.changes.map(listed), [of])} />
      <Decisions of={of} />
    </>
  );
}

function listed({
  namespace,
  key,
  baseVersion,
  deleted,
  derived,
  document,
}: Proposal['changes'][number]): ListedChange {
  const layers = document?.layers?.map(fullName);
  const note = layers && (
    <p class="lead breaks">
      This document {derived ? 'changes because it is based' : 'is based'} on {list(layers, layers.length)}.
    </p>
  );
  return {
    namespace,
    key,
    base: baseVersion,
    after: deleted ? noContent : document && contentOfDocument(document),
    note,
  };
}

/** Formats a time in the local zone and in UTC, because the approver and the author may be in different time zones. */
function instant(atMs: number): string {
  const inZone = (zone: string) =>
    `${new Date(atMs).toLocaleString('en-GB', { timeZone: zone, dateStyle: 'medium', timeStyle: 'medium' })} ${zone}`;
  return [...new Set([timeZone(), 'UTC'])].map(inZone).join(' / ');
}
