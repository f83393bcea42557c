import { useMemo } from 'preact/hooks';
import { parseDuration } from '../../base/text/duration.js';
import type { ServiceName } from '../../wire/http/services.js';
import { FreezeNotices } from '../changes/freezes.js';
import { api } from '../data/api.js';
import { evacuations, withEvacuation } from '../data/conditions.js';
import { changesService, nameOf } from '../data/services.js';
import { useStore } from '../data/store.js';
import { useLive } from '../data/use-live.js';
import { SettingsTab } from '../frame/lazy-views.js';
import { useParameter } from '../ui/filters.js';
import { Head, Section, Tabs } from '../ui/layout.js';
import { Name } from '../ui/name.js';
import { ReadFailure } from '../ui/notice.js';
import { Time } from '../ui/time.js';
import { AddressNotice } from './address-notice.js';
import { EvacuationNotices } from './evacuations.js';
import { ServiceHistory } from './history.js';
import { incidentOf, isRemoved, lossText } from './incident.js';
import { InstancesTab } from './instances.js';
import { serviceText } from './states.js';
import { SubscribersTab, useSubscribers } from './subscribers.js';
import { useTrend } from './use-trend.js';

const defaultPeriodMs = 3_600_000;

/** The service page: its state, history and instances, and its subscribers and settings. */
export function ServiceView({ name }: { name: ServiceName }) {
  const view = useParameter('view');
  const live = useLive(
    () => api('GET /services/{namespace}/{service}/instances', { ...name, stale: true }),
    [nameOf(name)],
    (event) => changesService(event, name),
  );
  const subscribers = useSubscribers(name);
  const { data } = live;
  const total = subscribers.data?.total;
  const evacuated = useStore(evacuations);
  const service = useMemo(
    () => data && withEvacuation({ ...data.summary, subscribers: total }, evacuated),
    [data, total, evacuated],
  );
  const text = useMemo(() => data && service && serviceText(service, data.instances), [service]);

  const trend = useTrend(name, parseDuration(useParameter('period')) || defaultPeriodMs);
  const incident = service && incidentOf(service, trend.data?.degradation);
  const removed = service && isRemoved(service, trend.data?.degradation);

  const head = (
    <Head
      title={nameOf(name)}
      heading={
        <>
          <Name namespace={name.namespace} name={name.service} />
          {incident && <span class={`is-${incident.tone}`}> {incident.verdict}</span>}
          {removed && ' was removed'}
        </>
      }
      crumbs={[['Services', '/services']]}
    >
      {incident?.sinceMs ? (
        <>
          Since <Time at={incident.sinceMs} as="clock" />.{' '}
        </>
      ) : null}
      {incident && `${lossText(incident)} `}
      {removed ? 'Its instances were drained or deregistered.' : (text ?? '\u00a0')}
    </Head>
  );
  if (live.error && !data)
    return (
      <>
        {head}
        <ReadFailure what="this service" of={live} />
      </>
    );
  const tabs = [
    { value: '', text: 'Status' },
    { value: 'subscribers', text: 'Consumers', count: total },
    { value: 'settings', text: 'Settings' },
  ];
  return (
    <>
      {head}

      <EvacuationNotices service={name} />
      <AddressNotice service={name} />
      <Tabs label="Service" tabs={tabs} />
      {view === 'settings' && <FreezeNotices namespace={name.namespace} />}
      {view === 'subscribers' ? (
        <SubscribersTab name={name} of={subscribers} />
      ) : view === 'settings' ? (
        <SettingsTab name={name} instances={data?.instances} />
      ) : (
        <>
          {service && <ServiceHistory service={service} trend={trend} degradation={incident?.degradation} />}
          <Section title="Instances">
            <InstancesTab name={name} service={service} instances={data?.instances} />
          </Section>
        </>
      )}
    </>
  );
}
