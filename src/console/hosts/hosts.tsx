import { useRef } from 'preact/hooks';
import type { Host } from '../../wire/http/hosts.js';
import { api } from '../data/api.js';
import { useSession } from '../data/session.js';
import { useDebounced } from '../data/use-debounced.js';
import { useLive } from '../data/use-live.js';
import { setQuery } from '../frame/router.js';
import { count, number } from '../text/words.js';
import { quorate } from '../ui/command.js';
import { Empty, NoMatch } from '../ui/empty.js';
import { Chips, TextFilter, useParameter } from '../ui/filters.js';
import { Head } from '../ui/layout.js';
import { ReadFailure } from '../ui/notice.js';
import { manyRows, Table } from '../ui/table.js';
import type { Column } from '../ui/table-head.js';
import { HostView } from './host.js';
import { hostHref } from './host-href.js';
import { HostState, outdatesHosts } from './host-state.js';

const maxServices = 2;

const columns: readonly Column<Host>[] = [
  {
    title: 'Host',
    names: true,
    cellClass: 'breaks',
    cell: ({ address, nodes }) => (
      <>
        <a class="mono" href={hostHref(address)}>
          {address}
        </a>{' '}
        <span class="quiet">{nodes.map(({ name }) => name).join(', ')}</span>
      </>
    ),
  },
  { title: 'State', cell: (host) => <HostState host={host} /> },
  { title: 'Instances', class: 'num spare', width: '96px', cell: ({ instances }) => number(instances) },
  {
    title: 'Services',
    class: 'opt',
    cellClass: 'breaks',
    width: '32%',
    cell: ({ services, serviceCount }) => (
      <>
        {services.slice(0, maxServices).join(', ')}
        {serviceCount > maxServices && <span class="quiet"> and {number(serviceCount - maxServices)} more</span>}
      </>
    ),
  },
  { title: 'Zones', class: 'opt snug', cellClass: 'breaks', width: '12%', cell: ({ zones }) => zones.join(' ') },
];

export function Hosts() {
  const address = useParameter('address');
  if (useSession().may.readServices.length === 0)
    return <Head title="Hosts">You do not have access to any service.</Head>;
  return address ? <HostView key={address} address={address} /> : <HostList />;
}

/** The member filters and truncates the list, because a cluster can have as many hosts as instances. */
function HostList() {
  const q = useDebounced(useParameter('q'));
  const isTroubleOnly = useParameter('state') === 'attention';
  const readAt = useRef(0);
  const live = useLive(
    () => {
      readAt.current = performance.now();
      return api('GET /hosts', { q, stale: true });
    },
    [q],
    (event) => outdatesHosts(event, readAt.current),
    { backsOff: true },
  );
  const { data } = live;
  const rows = isTroubleOnly ? data?.hosts.filter(({ needsAttention }) => needsAttention) : data?.hosts;
  const total = (isTroubleOnly ? data?.attentionCount : data?.count) ?? 0;
  const empty =
    q || isTroubleOnly ? (
      <NoMatch what="host" onClear={() => setQuery({ q: '', state: '' })} />
    ) : (
      <Empty icon="hosts" title="No hosts yet" command={quorate('service', 'register', 'prod/web', '127.0.0.1:80')}>
        A host appears when an instance registers at its address. This command registers one until you press Ctrl-C.
      </Empty>
    );
  return (
    <>
      <Head title="Hosts">The addresses at which instances are registered, with their agents.</Head>
      <div class="filters" hidden={data?.count === 0 && !q && !isTroubleOnly}>
        <TextFilter label="Filter by address, node, service or zone" placeholder="Address, node, service or zone" />
        <Chips
          name="state"
          label="State"
          choices={[
            { value: '', text: 'All', count: data?.count },
            { value: 'attention', text: 'Needs attention', count: data?.attentionCount },
          ]}
        />
        {rows && (
          <span class="count">
            {rows.length < total
              ? `The first ${number(rows.length)} of ${number(total)} hosts. Filter to find others.`
              : count(total, 'host')}
          </span>
        )}
      </div>
      <ReadFailure what="the hosts" of={live} />
      {(rows || !live.error) && (
        <Table
          label="Hosts"
          columns={columns}
          rows={rows}
          keyOf={({ address }) => address}
          asked={`${q} ${isTroubleOnly}`}
          many={data && data.count >= manyRows}
          empty={empty}
        />
      )}
    </>
  );
}
