import { useMemo, useState } from 'preact/hooks';
import { healthReasonText } from '../../base/registry/health-reason.js';
import { isRemote } from '../../base/registry/origin.js';
import { formatShare } from '../../base/registry/traffic.js';
import type { Instance, ServiceName } from '../../wire/http/services.js';
import { nameOf, type Service } from '../data/services.js';
import { covers, useSession } from '../data/session.js';
import { href, setQuery } from '../frame/router.js';
import { compare, number } from '../text/words.js';
import { Button } from '../ui/button.js';
import { quorate } from '../ui/command.js';
import { Empty, NoMatch } from '../ui/empty.js';
import { Chips, matcher, SelectFilter, TextFilter, useParameter } from '../ui/filters.js';
import { State } from '../ui/state.js';
import { manyRows, Table } from '../ui/table.js';
import { type Column, useOrder } from '../ui/table-head.js';
import { Time } from '../ui/time.js';
import { useActions } from './actions.js';
import { addressOf, fallbackText, operatorOverride, stateStyles, worstFirst } from './states.js';

interface Props {
  readonly name: ServiceName;
  readonly service: Service | undefined;
  readonly instances: readonly Instance[] | undefined;
}

const idOf = ({ id }: Instance) => id;
/** Sort orders. Ties stay in ID order, because the API returns that order and sorting is stable. */
const orders: Record<string, (a: Instance, b: Instance) => number> = {
  State: (a, b) => worstFirst.indexOf(a.state) - worstFirst.indexOf(b.state),
  Instance: (a, b) => compare(a.id, b.id),
  Zone: (a, b) => compare(a.zone, b.zone),
  Version: (a, b) => compare(a.version, b.version),
  Since: (a, b) => b.sinceMs - a.sinceMs,
};

export function InstancesTab({ name, service, instances }: Props) {
  const manages = covers(useSession().may.manageServices, name.namespace, name.service);
  const { order, sorted } = useOrder(instances, orders);
  const { rows, asked, filters } = useFilters(sorted, service);
  const { selected, column } = useSelection(rows ?? []);
  const actions = useActions(name, service, instances ?? []);
  const none = selected.length === 0 && 'Select instances first';
  const overridden = selected.filter(operatorOverride);
  // Skip instances with a status override, so that "select all" does not overwrite another operator's status and
  // reason.
  const notOverridden = selected.filter((each) => !operatorOverride(each));
  const inService = selected.filter(({ mark: override }) => override?.status !== 'DOWN');
  const empty =
    instances?.length === 0 ? (
      <Empty command={quorate('service', 'register', nameOf(name), '127.0.0.1:80')}>No instances are registered.</Empty>
    ) : (
      <NoMatch what="instance" onClear={() => setQuery({ q: '', state: '', zone: '' })} />
    );
  return (
    <>
      {actions.element}
      <div class="filters" hidden={instances?.length === 0}>
        {filters}
        {manages && (
          <span class="actions count">
            {none ? 'None' : number(selected.length)} selected
            {overridden.length > 0 && (
              <Button writes busy={actions.busy && 'Putting back…'} onClick={() => actions.putBack(overridden)}>
                Put back in service
              </Button>
            )}
            <Button
              writes
              disabled={none || (notOverridden.length === 0 && 'Already drained or out of service')}
              onClick={() => actions.ask('drain', notOverridden)}
            >
              Drain
            </Button>
            <Button
              writes
              disabled={none || (inService.length === 0 && 'Already out of service')}
              onClick={() => actions.ask('out', inService)}
            >
              Take out of service
            </Button>
            {!none && (
              <Button kind="harm" writes onClick={() => actions.ask('delete', selected)}>
                Delete
              </Button>
            )}
          </span>
        )}
      </div>
      <Table
        label="Instances"
        columns={[...(manages ? [column] : []), ...columnsOf(name)]}
        rows={rows}
        keyOf={idOf}
        order={order}
        asked={asked}
        many={sorted && sorted.length >= manyRows}
        empty={empty}
      />
    </>
  );
}

function useFilters(all: readonly Instance[] | undefined, service: Service | undefined) {
  const [typed, state, zone] = [useParameter('q'), useParameter('state'), useParameter('zone')];
  const texts = useMemo(() => all?.map(textOf) ?? [], [all]);
  const zones = useMemo(() => [...new Set(all?.map((each) => each.zone))].filter(Boolean).sort(), [all]);
  const rows = useMemo(() => {
    const matches = matcher(typed);
    return all?.filter(
      (each, at) => (!state || each.state === state) && (!zone || each.zone === zone) && matches(texts[at] ?? ''),
    );
  }, [all, typed, state, zone]);
  const states = worstFirst
    .filter((value) => service?.states[value] || value === state)
    .map((value) => ({
      value,
      text: stateStyles[value].word.replace(/^./, (letter) => letter.toUpperCase()),
      count: service?.states[value] ?? 0,
    }));
  const filters = (
    <>
      <TextFilter label="Filter by ID, address, version or metadata" placeholder="ID, address or key=value" />
      <Chips name="state" label="State" choices={[{ value: '', text: 'All', count: all?.length }, ...states]} />
      {(zones.length > 0 || zone) && <SelectFilter name="zone" label="Zone" all="All zones" values={zones} />}
    </>
  );
  return { rows, asked: `${state} ${zone} ${typed}`, filters };
}

function textOf(instance: Instance): string {
  const metadata = Object.entries(instance.metadata).map(([key, value]) => `${key}=${value}`);
  return [instance.id, addressOf(instance), instance.version, ...metadata].join(' ').toLowerCase();
}

/** Only rows that match the filter count as selected, so that actions never affect hidden instances. */
function useSelection(rows: readonly Instance[]) {
  const [ids, setIds] = useState<ReadonlySet<string>>(new Set());
  const selected = ids.size === 0 ? [] : rows.filter(({ id }) => ids.has(id));
  const all = selected.length > 0 && selected.length === rows.length;
  const toggle = (id: string) => setIds(new Set(ids.has(id) ? [...ids].filter((other) => other !== id) : [...ids, id]));
  const column: Column<Instance> = {
    title: 'Selected',
    class: 'tick',
    head: (
      <input
        type="checkbox"
        aria-label="Select all"
        checked={all}
        indeterminate={!all && selected.length > 0}
        onChange={() => setIds(new Set(all ? [] : rows.map(idOf)))}
      />
    ),
    cell: ({ id }) => (
      <input type="checkbox" aria-label={`Select ${id}`} checked={ids.has(id)} onChange={() => toggle(id)} />
    ),
  };
  return { selected, column };
}

function columnsOf({ namespace, service }: ServiceName): Column<Instance>[] {
  return [
    {
      title: 'Instance',
      names: true,
      cell: ({ id }) => (
        <a class="mono" href={href(['services', namespace, service, id])}>
          {id}
        </a>
      ),
    },
    { title: 'State', width: '26%', cell: stateOf },
    { title: 'Address', class: 'opt', cellClass: 'mono', cell: addressOf },
    { title: 'Zone', class: 'spare', width: '88px', cell: ({ zone }) => zone },
    { title: 'Version', class: 'opt', cellClass: 'mono', width: '8%', cell: ({ version }) => version },
    { title: 'Weight', class: 'num opt snug', width: '96px', cell: weightOf },
    { title: 'Share', class: 'num', width: '72px', cell: ({ share }) => formatShare(share) },
    {
      title: 'Since',
      class: 'num opt roomy',
      cellClass: 'quiet',
      width: '88px',
      cell: ({ sinceMs }) => <Time at={sinceMs} as="span" />,
    },
  ];
}

export function weightOf({ weight, weightOverride }: Instance) {
  return (
    <>
      {weightOverride && (
        <span class="faint" title={`An operator replaced the instance's own weight`}>
          {number(weightOverride.ownWeight)} →{' '}
        </span>
      )}
      {number(weight)}
    </>
  );
}

export function stateOf({ state, called, excludedBy, reason, mark: override, replacedBy, origin }: Instance) {
  const { tone, icon, word } = stateStyles[state];
  const note =
    state === 'replaced'
      ? `by ${replacedBy}`
      : [override && `by ${override.by}`, reason && healthReasonText(reason)].filter(Boolean).join(': ');
  return (
    <>
      <State tone={tone} icon={icon}>
        {word}
        {isRemote({ origin }) && `, in region ${origin?.name}`}
        {called && state !== 'usable' && `, ${fallbackText(state)}`}
        {excludedBy && ', receives no traffic'}
      </State>
      {state !== 'usable' && note && (
        <span class="note" title={note}>
          {note}
        </span>
      )}
    </>
  );
}
