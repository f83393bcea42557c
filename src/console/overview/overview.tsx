import { useMemo, useRef } from 'preact/hooks';
import type { Cluster } from '../../wire/http/cluster.js';
import { FreezeNotices } from '../changes/freezes.js';
import { Undoable } from '../changes/undo.js';
import { cluster as clusterStore } from '../data/cluster.js';
import { conditions } from '../data/conditions.js';
import { degradations as degradationsStore, nameOf, type Service, services } from '../data/services.js';
import { useSession } from '../data/session.js';
import { useStore } from '../data/store.js';
import { InProgressList } from '../documents/in-progress-list.js';
import { overlay } from '../frame/keyboard.js';
import { href } from '../frame/router.js';
import { MemberTable } from '../members/member-table.js';
import { clusterHeading, quorumText } from '../members/status-text.js';
import { EvacuationNotices } from '../services/evacuations.js';
import { count, number, sentence } from '../text/words.js';
import { Button } from '../ui/button.js';
import { Icon } from '../ui/icon.js';
import { Head, Section } from '../ui/layout.js';
import { Loading } from '../ui/loading.js';
import { Name } from '../ui/name.js';
import { Notice, ReadFailure } from '../ui/notice.js';
import { State } from '../ui/state.js';
import { Steady } from '../ui/steady.js';
import { Time } from '../ui/time.js';
import { FirstChanges, hasChanges, LatestChanges, useChanges } from './changes.js';
import { FirstSteps } from './first-steps.js';
import { incidentGroups } from './incident-groups.js';
import { Incidents, reportedBy } from './incidents.js';
import { type DescribedIssue, issues as needsStore } from './issues.js';
import { Traffic } from './traffic.js';

const maxIssues = 5;

/** The overview page: current issues, members, traffic and recent changes. */
export function Overview() {
  const cluster = useStore(clusterStore);
  const needs = useStore(needsStore);
  const registry = useStore(services);
  const polled = useStore(conditions);
  const changes = useChanges();
  const degradations = useStore(degradationsStore);
  const groups = useMemo(() => incidentGroups(registry.data ?? []), [registry.data]);
  const { may } = useSession();
  const wasEmpty = useRef(false);
  if (!cluster || !needs || (needs.length === 0 && !changes.data && !changes.error))
    return (
      <>
        <Head title="Overview" heading={<span class="hidden">Overview</span>} />
        <Loading what="the overview" />
      </>
    );

  const keys = cluster.members.find(({ name }) => name === cluster.servedBy)?.report?.keys;
  const isEmpty = keys === 0 && !registry.data?.length && !hasChanges(changes);
  // Keep showing the getting-started guide after the user completes its first step, although the cluster is then no
  // longer empty.
  wasEmpty.current = needs.length === 0 && (isEmpty || wasEmpty.current) && (registry.data?.length ?? 0) <= 1;
  if (wasEmpty.current)
    return (
      <>
        <Head
          title="Overview"
          heading={
            isEmpty ? 'The cluster is running and has no data yet' : 'The cluster is running and has its first data'
          }
          actions={
            may.writeDocuments.length > 0 && (
              <Button kind="main" onClick={() => overlay.set('new-document')}>
                New document
              </Button>
            )
          }
        >
          {cluster.leader} is the leader. Run one of these commands and watch the result appear here.
        </Head>
        <PlannedNotices />
        <div class="columns">
          <FirstSteps />
          <div>
            <FirstChanges />
            <Section title="Members">
              <MemberTable cluster={cluster} detail="least" />
            </Section>
          </div>
        </div>
      </>
    );

  const described = needs.filter((need) => 'title' in need);
  const affected = new Set(groups.flat().map(nameOf));
  const total = needs.length;
  const attention = `${total === 0 ? 'Nothing needs' : count(total, 'issue needs', 'issues need')} attention`;
  const isKnown = registry.data && (total > 0 || (polled.data && !degradations.error && degradations.data));
  return (
    <Undoable>
      <Head title="Overview" heading={cluster.hasQuorum && isKnown ? attention : clusterHeading(cluster)}>
        {cluster.hasQuorum && quorumText(cluster)}
      </Head>
      {!registry.data && <ReadFailure what="the services" of={registry} />}
      {!polled.data && <ReadFailure what="the cluster's conditions" of={polled} />}
      <PlannedNotices />
      {!degradations.data && <ReadFailure what="the incidents" of={degradations} />}
      {described.length > 0 && <Issues needs={described} />}
      <Incidents groups={groups} isRanked={Boolean(degradations.data)} />
      <div class="columns">
        <div>
          <InProgressList />
          <LatestChanges of={changes} omits={reportedBy(groups)} />
          <Traffic />
        </div>
        <div>
          <InMaintenance services={registry.data?.filter((each) => !affected.has(nameOf(each))) ?? []} />
          <Section
            title="Members"
            beside={
              <a class="more" href="/members">
                View details
              </a>
            }
          >
            <MemberTable cluster={cluster} detail="least" />
            {cluster.hasQuorum && (
              <p class="hint">
                <Leadership cluster={cluster} />
              </p>
            )}
          </Section>
        </div>
      </div>
    </Undoable>
  );
}

/** Shows the conditions that an operator has asked for. */
function PlannedNotices() {
  const drill = useStore(conditions).data?.find(({ kind }) => kind === 'drill');
  return (
    <>
      {drill && <Notice>{sentence(drill.message)}</Notice>}
      <FreezeNotices />
      <EvacuationNotices />
    </>
  );
}

function Leadership({ cluster: { leader, members } }: { cluster: Cluster }) {
  const since = members.find(({ name }) => name === leader)?.report?.leadsSinceMs;
  return since === undefined ? (
    <>{leader} is the leader.</>
  ) : (
    <>
      {leader} has been the leader for <Time at={since} as="span" />.
    </>
  );
}

/**
 * Lists services with drained or out-of-service instances. These are intentional, but last until undone and are easy to
 * forget.
 */
function InMaintenance(props: { services: readonly Service[] }) {
  const resting = props.services.filter(
    ({ states, isEvacuated }) => states.outOfService || (states.draining && !isEvacuated),
  );
  if (resting.length === 0) return null;
  const more = resting.length > maxIssues && (
    <a class="more" href="/services">
      and {number(resting.length - maxIssues)} more
    </a>
  );
  return (
    <Section title="In maintenance" beside={more}>
      <Steady rows={resting.slice(0, maxIssues)} keyOf={nameOf}>
        {(shown) => (
          <ul class="resting">
            {shown.map(({ namespace, service, states: { outOfService, draining } }) => (
              <li key={nameOf({ namespace, service })}>
                <a href={href(['services', namespace, service])}>
                  <Name namespace={namespace} name={service} />
                </a>
                {outOfService ? <State tone="rest">{number(outOfService)} out of service</State> : null}
                {draining ? (
                  <State tone="rest" icon="drain">
                    {number(draining)} draining
                  </State>
                ) : null}
              </li>
            ))}
          </ul>
        )}
      </Steady>
    </Section>
  );
}

function Issues({ needs }: { needs: readonly DescribedIssue[] }) {
  const others = needs.slice(maxIssues);
  return (
    <section class="overview-issues" aria-labelledby="needs">
      <h2 id="needs" class="hidden">
        Needs attention
      </h2>
      <Steady rows={needs.slice(0, maxIssues)} keyOf={({ subject }) => subject}>
        {(shown, classOf) => (
          <ul class="needs">
            {shown.map((need) => (
              <li key={need.subject} class={`${need.tone} ${classOf(need) ?? ''}`}>
                <Icon name={need.tone} />
                <div>
                  <h3>
                    <a href={need.href}>{need.title}</a>
                  </h3>
                  <p>{need.text}</p>
                </div>
                <a class="button" href={need.href}>
                  {need.action}
                </a>
              </li>
            ))}
          </ul>
        )}
      </Steady>
      {others.length > 0 && (
        <p class="hint">
          <a href={`/${others[0]?.area}`}>and {number(others.length)} more</a>
        </p>
      )}
    </section>
  );
}
