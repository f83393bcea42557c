import { useMemo } from 'preact/hooks';
import { nameOf, type Service, services } from '../data/services.js';
import { useSession } from '../data/session.js';
import { useStore } from '../data/store.js';
import { href, setQuery } from '../frame/router.js';
import { compare, count, number } from '../text/words.js';
import { quorate } from '../ui/command.js';
import { Empty, NoMatch } from '../ui/empty.js';
import { Chips, matcher, SelectFilter, TextFilter, useParameter } from '../ui/filters.js';
import { Head } from '../ui/layout.js';
import { Name } from '../ui/name.js';
import { ReadFailure } from '../ui/notice.js';
import { State } from '../ui/state.js';
import { manyRows, Table } from '../ui/table.js';
import { type Column, useOrder } from '../ui/table-head.js';
import { Time } from '../ui/time.js';
import { EvacuationNotices } from './evacuations.js';
import { incidentOf, isRemoved } from './incident.js';
import { fallbackText, rankOf, regionsText, stateStyles, ticksOf, usableCount, worstState } from './states.js';

const needsAttention = (service: Service) => incidentOf(service) !== undefined;
const byName = (a: Service, b: Service) => compare(a.namespace, b.namespace) || compare(a.service, b.service);
const orders = {
  State: (a: Service, b: Service) =>
    Number(!needsAttention(a)) - Number(!needsAttention(b)) || rankOf(a) - rankOf(b) || byName(a, b),
  Service: byName,
  Changed: (a: Service, b: Service) => b.revision - a.revision || byName(a, b),
};

const columns: readonly Column<Service>[] = [
  {
    title: 'Service',
    names: true,
    cell: ({ namespace, service }) => (
      <a href={href(['services', namespace, service])}>
        <Name namespace={namespace} name={service} />
      </a>
    ),
  },
  { title: 'State', cell: (service) => <ServiceState service={service} /> },
  {
    title: 'Usable',
    class: 'num spare',
    width: '140px',
    cell: (service) => (
      <>
        {number(usableCount(service))} <span class="faint">of {number(service.instances)}</span>
      </>
    ),
  },
  { title: 'Instances', class: 'opt', width: '16%', cell: (service) => <Strip service={service} /> },
  { title: 'Version', class: 'opt snug', cellClass: 'mono', width: '11%', cell: ({ versions }) => versions.join(', ') },
  { title: 'Zones', class: 'opt roomy', width: '8%', cell: ({ zones }) => zones.join(' ') },
  {
    title: 'Consumers',
    class: 'num opt snug',
    width: '96px',
    cell: ({ subscribers }) => subscribers !== undefined && number(subscribers),
  },
  {
    title: 'Changed',
    class: 'num opt',
    cellClass: 'quiet',
    width: '104px',
    cell: ({ changedAtMs }) => (changedAtMs ? <Time at={changedAtMs} /> : null),
  },
];

/** The list of services, with the least healthy first. */
export function Services() {
  const live = useStore(services);
  const { may } = useSession();
  const [namespace, state, typed] = [useParameter('namespace'), useParameter('state'), useParameter('q')];
  const { order, sorted } = useOrder(live.data, orders);
  const namespaces = useMemo(() => [...new Set(sorted?.map((each) => each.namespace))].sort(), [sorted]);
  const allTroubled = useMemo(() => sorted?.filter(needsAttention), [sorted]);
  const [named, troubled] = useMemo(() => {
    const matches = matcher(typed);
    const fits = (each: Service) =>
      (!namespace || each.namespace === namespace) && (!typed || matches(nameOf(each).toLowerCase()));
    return [sorted?.filter(fits), allTroubled?.filter(fits)];
  }, [sorted, allTroubled, namespace, typed]);
  const rows = state === 'attention' ? troubled : named;

  if (may.readServices.length === 0) return <Head title="Services">You do not have access to any service.</Head>;
  if (live.error && !sorted)
    return (
      <>
        <Head title="Services" />
        <ReadFailure what="the services" of={live} />
      </>
    );
  if (sorted?.length === 0)
    return (
      <>
        <Head title="Services" />
        <Empty
          icon="services"
          title={may.readServices.includes('*') ? 'No services yet' : 'No services that you can access'}
          command={quorate('service', 'register', 'prod/web', '127.0.0.1:80')}
        >
          A service appears here, with its health and its consumers, as soon as one of its instances registers.
        </Empty>
      </>
    );
  return (
    <>
      <Head title="Services" />
      <EvacuationNotices />
      <div class="filters">
        <SelectFilter name="namespace" label="Namespace" all="All namespaces" values={namespaces} />
        <TextFilter label="Filter by name" />
        <Chips
          name="state"
          label="State"
          choices={[
            { value: '', text: 'All', count: named?.length },
            { value: 'attention', text: 'Needs attention', count: troubled?.length },
          ]}
        />
        {rows && (
          <span class="count">
            {count(rows.length, 'service')},{' '}
            {count(
              rows.reduce((sum, each) => sum + each.instances, 0),
              'instance',
            )}
          </span>
        )}
      </div>
      <Table
        label="Services"
        columns={columns}
        rows={rows}
        keyOf={nameOf}
        order={order}
        asked={`${namespace} ${state} ${typed}`}
        many={sorted && sorted.length >= manyRows}
        empty={<NoMatch what="service" onClear={() => setQuery({ namespace: '', state: '', q: '' })} />}
      />
    </>
  );
}

function ServiceState({ service }: { service: Service }) {
  const incident = incidentOf(service);
  if (usableCount(service) === 0 && incident) return <State tone="bad">no usable instance</State>;
  if (isRemoved(service, service.degradation)) return <State tone="rest">removed</State>;
  if (service.instances === 0) return <State tone="rest">no instances</State>;
  if (service.failover) return <State tone={incident?.tone ?? 'warn'}>failover to {regionsText(service)}</State>;
  if (service.isEvacuated && service.remote && !incident)
    return (
      <State tone="rest" icon="swap">
        evacuated to {regionsText(service)}
      </State>
    );
  const state = worstState(service);
  if (state === 'usable' && incident?.degradation)
    return <State tone={incident.tone}>{number(incident.degradation.usableBefore - service.instances)} lost</State>;
  if (state === 'usable') return <State tone="ok">all usable</State>;
  const { tone, icon, word } = stateStyles[state];
  const affected = service.states[state] ?? 0;
  const stillCalled = service.failOpen && (state === 'failing' || state === 'suspect');
  const text = stillCalled ? `${word}, ${fallbackText(state)}` : word;
  return (
    <State tone={incident?.tone ?? tone} icon={icon}>
      {number(affected)} {text}
    </State>
  );
}

/** A bar with one tick per instance. Each state is one element, and its ticks are a CSS pattern. */
function Strip({ service }: { service: Service }) {
  return (
    <span class="strip" role="img" aria-label={`${usableCount(service)} of ${service.instances} usable`}>
      {ticksOf(service).map(([state, marks]) => (
        <i
          key={state}
          class={stateStyles[state].icon === 'start' ? 'wait' : stateStyles[state].tone}
          style={{ '--marks': marks }}
        />
      ))}
    </span>
  );
}
