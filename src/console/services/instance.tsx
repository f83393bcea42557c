import { useState } from 'preact/hooks';
import { healthReasonText } from '../../base/registry/health-reason.js';
import { exclusionTexts } from '../../base/registry/traffic.js';
import type { Drain, Instance, InstanceDetails, ServiceName } from '../../wire/http/services.js';
import type { Subscribers } from '../../wire/http/subscribers.js';
import { Causes, SilentMembers } from '../changes/causes.js';
import { Undoable } from '../changes/undo.js';
import { api } from '../data/api.js';
import { now } from '../data/live.js';
import { changesService, nameOf } from '../data/services.js';
import { covers, useSession } from '../data/session.js';
import { type Live, useLive } from '../data/use-live.js';
import { WeightDialog } from '../frame/lazy-views.js';
import { href } from '../frame/router.js';
import { hostHref } from '../hosts/host-href.js';
import { duration } from '../text/times.js';
import { count, list, number, quoted } from '../text/words.js';
import { Button } from '../ui/button.js';
import { Fact, Head, Section } from '../ui/layout.js';
import { Loading } from '../ui/loading.js';
import { ReadFailure } from '../ui/notice.js';
import { Steady } from '../ui/steady.js';
import { Time } from '../ui/time.js';
import { useActions } from './actions.js';
import { AddressNotice } from './address-notice.js';
import { Conditions } from './conditions.js';
import { drainedText, drainText, useDrain } from './drain.js';
import { EvacuationNotices } from './evacuations.js';
import { addressOf, callersText, eventText, fallbackText, operatorOverride, stateStyles } from './states.js';
import { useSubscribers } from './subscribers.js';
import { useTrend } from './use-trend.js';

/** Lease and health check details change without store events, so they are polled. */
const refreshMs = 15_000;

type Details = InstanceDetails & { readonly readAt: number };

/** The instance page, which explains whether and why the instance receives traffic. */
export function InstanceView({ name, id }: { name: ServiceName; id: string }) {
  const live = useInstance(name, id);
  const { data } = live;
  const { data: subscribers } = useSubscribers(name);
  const { data: drain } = useDrain(name, data?.instance.state === 'draining' ? [id] : []);
  const actions = useActions(
    name,
    data && { ...data.summary, subscribers: subscribers?.total },
    data ? [data.instance] : [],
  );
  const manages = covers(useSession().may.manageServices, name.namespace, name.service);
  const [weighing, setWeighing] = useState(false);
  const serviceHref = href(['services', name.namespace, name.service]);
  const head = {
    title: `${nameOf(name)}/${id}`,
    crumbs: [
      ['Services', '/services'],
      [nameOf(name), serviceHref],
    ] as const,
  };

  const gone = live.error?.reason === 'INSTANCE_NOT_FOUND';
  const heading = data
    ? headingOf(data.instance, drain, subscribers)
    : gone
      ? `${id} receives no traffic: it is not registered`
      : id;
  // Use one component tree for all states, so that an open dialog survives the instance's removal.
  return (
    <>
      <Head
        {...head}
        heading={heading}
        actions={
          manages &&
          data && (
            <>
              <Button writes onClick={() => setWeighing(true)}>
                Change weight
              </Button>
              <Buttons instance={data.instance} actions={actions} />
            </>
          )
        }
      >
        {data && <Situation details={data} subscribers={subscribers} drain={drain} />}
        {gone && (
          <>
            The instance has deregistered, its lease has expired, or it never existed. It appears here when it
            registers. <a href={serviceHref}>View other instances</a>.
          </>
        )}
      </Head>
      <EvacuationNotices service={name} />
      <AddressNotice service={name} id={id} />
      {actions.element}
      {weighing && data && <WeightDialog name={name} instance={data.instance} onClose={() => setWeighing(false)} />}
      {!data &&
        !gone &&
        (live.error ? <ReadFailure what="this instance" of={live} /> : <Loading what="the instance" />)}

      {data && (
        <div class="columns">
          <div>
            <Conditions details={data} />
            <Undoable>{data.instance.state === 'failing' && <ServiceCauses name={name} />}</Undoable>
            <History details={data} />
          </div>
          <Registration details={data} />
        </div>
      )}
    </>
  );
}

function useInstance(name: ServiceName, id: string): Live<Details> {
  const live: Live<Details> = useLive(
    async () => ({
      ...(await api('GET /services/{namespace}/{service}/instances/{id}', { ...name, id, stale: true })),
      readAt: now.value,
    }),
    [nameOf(name), id],
    (event) =>
      changesService(event, name) ||
      (!document.hidden && live.data !== undefined && Math.abs(now.value - live.data.readAt) > refreshMs),
  );
  return live;
}

function headingOf(
  { id, state, called, excludedBy }: Instance,
  drain: Drain | null | undefined,
  subscribers: Subscribers | undefined,
): string {
  if (excludedBy) return `${id} receives no traffic: ${exclusionTexts[excludedBy]}`;
  if (state === 'usable') return `${id} is receiving traffic`;
  if (state === 'draining')
    return drain?.done ? `${id} is ${drainedText(drain, subscribers)}` : `${id} is draining: do not stop it yet`;
  return called
    ? `${id} is ${stateStyles[state].word}, and ${fallbackText(state)}`
    : `${id} receives no traffic: ${stateStyles[state].why}`;
}

function Situation({
  details: { instance, summary },
  subscribers,
  drain,
}: {
  details: InstanceDetails;
  subscribers: Subscribers | undefined;
  drain: Drain | null | undefined;
}) {
  const { state, mark: override, sinceMs, reason } = instance;
  if (state === 'draining')
    return (
      <>
        {override && !operatorOverride(instance) ? 'The evacuation' : (override?.by ?? 'It')} started the drain at{' '}
        <Time at={sinceMs} as="clock" />
        {quoted(reason)}. {drain && drainText(drain, subscribers)}
        {drain && drain.missing.length > 0 && ` Waiting for: ${list(drain.missing)}.`}
      </>
    );
  return (
    <>
      Since <Time at={sinceMs} as="clock" />, <Time at={sinceMs} as="span" />.{' '}
      {state !== 'usable' && callersText(summary)}{' '}
      {subscribers &&
        subscribers.total > 0 &&
        `${number(subscribers.current)} of ${count(subscribers.total, 'consumer')} ${subscribers.current === 1 ? 'has' : 'have'} the latest instance list.`}
    </>
  );
}

function Buttons({ instance, actions }: { instance: Instance; actions: ReturnType<typeof useActions> }) {
  const overrideStatus = operatorOverride(instance)?.status;
  return (
    <>
      {overrideStatus ? (
        <Button writes busy={actions.busy && 'Putting back…'} onClick={() => actions.putBack([instance])}>
          {overrideStatus === 'DRAINING' ? 'Undo drain' : 'Put back in service'}
        </Button>
      ) : (
        <Button writes onClick={() => actions.ask('drain', [instance])}>
          Drain
        </Button>
      )}
      {overrideStatus !== 'DOWN' && (
        <Button writes onClick={() => actions.ask('out', [instance])}>
          Take out of service
        </Button>
      )}
      <Button kind="harm" writes onClick={() => actions.ask('delete', [instance])}>
        Delete
      </Button>
    </>
  );
}

function ServiceCauses({ name }: { name: ServiceName }) {
  const { data } = useTrend(name, 0);
  if (!data?.degradation) return null;
  return (
    <Section title="Changes">
      <div class="card flush">
        <SilentMembers names={data.silent} />
        <Causes of={data.degradation} />
      </div>
    </Section>
  );
}

function History({ details: { history, instance } }: { details: InstanceDetails }) {
  if (history.length === 0) return null;
  return (
    <Section title="History">
      <Steady rows={history} keyOf={({ revision }) => String(revision)}>
        {(events, classOf) => (
          <ol class="log">
            {events.map((event) => (
              <li key={event.revision} class={classOf(event)}>
                <Time at={event.atMs} />
                <div>
                  {eventText(event, instance.id)}
                  {event.what === 'health' && event.reason && <p>{healthReasonText(event.reason)}</p>}
                </div>
              </li>
            ))}
          </ol>
        )}
      </Steady>
    </Section>
  );
}

function Registration({ details: { instance, lease, readAt } }: { details: Details }) {
  const lines = (entries: object, between: string) =>
    Object.keys(entries).length > 0 &&
    Object.entries(entries).map((entry) => <div key={entry[0]}>{entry.join(between)}</div>);
  return (
    <Section title="Registration">
      <dl class="facts">
        <Fact name="Address" mono>
          {instance.address ? <a href={hostHref(instance.address)}>{addressOf(instance)}</a> : addressOf(instance)}
        </Fact>
        <Fact name="Ports" mono>
          {lines(instance.ports, ' ')}
        </Fact>
        <Fact name="Zone">{instance.zone}</Fact>
        <Fact name="Version" mono>
          {instance.version}
        </Fact>
        <Fact name="Weight">
          {number(instance.weight)}
          {instance.weightOverride && (
            <span class="quiet">
              , set by {instance.weightOverride.by || 'an operator'} <Time at={instance.weightOverride.atMs} />. Its own
              weight is {number(instance.weightOverride.ownWeight)}.
            </span>
          )}
        </Fact>
        <Fact name="Lease">
          {lease && (
            <>
              <span class="mono">{lease.id}</span>, {duration(lease.remainingMs)} left at{' '}
              <Time at={readAt} as="clock" />
            </>
          )}
        </Fact>
        {instance.origin && <Fact name="Synced from">{`${instance.origin.name} (${instance.origin.kind})`}</Fact>}
        <Fact name="Registered">
          <Time at={instance.registeredAtMs} as="clock" />
        </Fact>
        <Fact name="Metadata" mono>
          {lines(instance.metadata, '=')}
        </Fact>
      </dl>
    </Section>
  );
}
