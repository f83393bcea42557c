import type { QuotaResource } from '../../base/quotas/quotas.js';
import {
  nearQuotaFirst,
  nearQuotaShare,
  type OwnerUsage,
  ownerLabel,
  type UsageGroup,
  type UsageMeasure,
} from '../../base/quotas/usage.js';
import { number, size } from '../text/words.js';
import { Empty } from '../ui/empty.js';
import { Section } from '../ui/layout.js';
import { Table } from '../ui/table.js';
import { type Column, useOrder } from '../ui/table-head.js';
import { amountText } from './amounts.js';

const measures = {
  Memory: ['memoryBytes'],
  Disk: ['diskBytes', 'bytes'],
  Keys: ['keys'],
  Documents: ['documents', 'documents'],
  Instances: ['instances', 'instances'],
  Leases: ['leases', 'leases'],
  Sessions: ['sessions', 'sessions'],
  Proposals: ['proposals', 'proposals'],
  Watches: ['watches', 'watches'],
  Connections: ['connections', 'connections'],
  'Requests/s': ['requestsPerSecond'],
  'Writes/s': ['writesPerSecond', 'writesPerSecond'],
} as const satisfies Record<string, readonly [UsageMeasure, QuotaResource?]>;
type Title = keyof typeof measures;

/** The first measure of each section is its default order, after the owners that are near a quota. */
const sections: Readonly<Record<UsageGroup, readonly [heading: string, owner: string, readonly Title[]]>> = {
  namespace: [
    'Namespaces',
    'Namespace',
    ['Disk', 'Memory', 'Documents', 'Instances', 'Leases', 'Watches', 'Requests/s'],
  ],
  prefix: ['Key prefixes', 'Prefix', ['Disk', 'Memory', 'Keys', 'Leases', 'Watches', 'Requests/s']],
  user: [
    'Users',
    'User',
    ['Requests/s', 'Writes/s', 'Watches', 'Connections', 'Leases', 'Sessions', 'Proposals', 'Instances', 'Memory'],
  ],
};
const perMember: readonly QuotaResource[] = ['watches', 'connections', 'writesPerSecond'];

export function measureOfColumn(title: string | undefined): UsageMeasure | undefined {
  return Object.entries(measures).find(([each]) => each.toLowerCase() === title)?.[1][0];
}

interface Props {
  readonly group: UsageGroup;
  readonly owners: readonly OwnerUsage[] | undefined;
  readonly isFiltered: boolean;
  readonly actions: Column<OwnerUsage> | undefined;
}

export function OwnerTable({ group, owners, isFiltered, actions }: Props) {
  const [heading, ownerTitle, titles] = sections[group];
  const orderBy = (title: Title) => (a: OwnerUsage, b: OwnerUsage) => {
    const [measure] = measures[title];
    return (title === titles[0] && nearQuotaFirst(a, b)) || (b.totals[measure] ?? 0) - (a.totals[measure] ?? 0);
  };
  const { order, sorted } = useOrder(owners, Object.fromEntries(titles.map((each) => [each, orderBy(each)])));
  const columns: Column<OwnerUsage>[] = [
    { title: ownerTitle, names: true, cellClass: 'owner', cell: ownerLabel },
    ...titles.map((title) => ({
      title,
      class: 'num',
      cell: (owner: OwnerUsage) => <Amount owner={owner} title={title} />,
    })),
    ...(actions ? [actions] : []),
  ];
  return (
    <Section title={heading}>
      <Table
        label={heading}
        class="usage"
        columns={columns}
        rows={sorted}
        order={order}
        keyOf={({ scope, name }) => `${scope}/${name}`}
        empty={<Empty>{isFiltered ? 'No name matches the filter.' : 'No usage yet.'}</Empty>}
      />
    </Section>
  );
}

function Amount({ owner: { totals, limits, used }, title }: { owner: OwnerUsage; title: Title }) {
  const [measure, resource] = measures[title];
  const total = totals[measure];
  if (total === undefined) return <span class="faint">–</span>;
  const text = measure.endsWith('Bytes') ? size(total) : number(total);
  const max = resource && limits[resource];
  if (!resource || max === undefined) return <>{text}</>;
  const amount = used[resource] ?? 0;
  const limit = amountText(resource, max);
  const [tone, state] =
    amount >= max ? ['is-bad', 'full'] : amount >= nearQuotaShare * max ? ['is-warn', 'nearly full'] : ['faint'];
  return (
    <>
      {text}
      <div class={`small ${tone}`}>
        {perMember.includes(resource) ? `${number(amount)} of ${limit} per member` : `of ${limit}`}
        {state && `, ${state}`}
      </div>
    </>
  );
}
