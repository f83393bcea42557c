import { traffic } from '../data/cluster.js';
import { useStore } from '../data/store.js';
import type { Counter } from '../data/traffic-sample.js';
import { number } from '../text/words.js';
import { Section } from '../ui/layout.js';
import { State } from '../ui/state.js';
import { Table } from '../ui/table.js';
import type { Column } from '../ui/table-head.js';
import { Time } from '../ui/time.js';

interface Row {
  readonly text: string;
  readonly total: Counter;
  readonly refused?: Counter;
}

const rows: readonly Row[] = [
  { text: 'Writes', total: 'writes', refused: 'refusedWrites' },
  { text: 'Reads', total: 'reads', refused: 'refusedReads' },
  { text: 'Watch events', total: 'changes' },
];

export function Traffic() {
  const samples = useStore(traffic);
  const [first] = samples;
  const rates = samples.at(-1)?.rates ?? {};
  const columns: Column<Row>[] = [
    { title: 'Requests', names: true, cell: ({ text }) => text },
    {
      title: 'Trend',
      class: 'opt',
      cell: ({ total }) => <Curve values={samples.map((sample) => sample.rates[total] ?? 0)} />,
    },
    { title: 'Now', class: 'num', cell: ({ total }) => rateText(rates[total]) },
    {
      title: 'Rejected',
      class: 'num',
      cellClass: 'quiet',
      cell: ({ refused }) =>
        refused && (rates[refused] ? <State tone="warn">{rateText(rates[refused])}</State> : rateText(rates[refused])),
    },
  ];
  return (
    <Section
      title="Traffic"
      beside={
        <span class="quiet small">
          {first ? (
            <>
              reachable members, since <Time at={first.atMs} as="clock" />
            </>
          ) : (
            'measuring…'
          )}
        </span>
      }
    >
      <Table label="Traffic" class="even" columns={columns} rows={rows} keyOf={({ text }) => text} />
    </Section>
  );
}

function rateText(rate: number | undefined): string {
  return rate === undefined ? '' : `${rate < 10 ? Number(rate.toFixed(1)) : number(rate)}/s`;
}

function Curve({ values }: { values: readonly number[] }) {
  if (values.length < 2) return null;
  const highest = Math.max(...values);
  const points = values
    .map(
      (value, at) =>
        `${((at * 120) / (values.length - 1)).toFixed(1)} ${(23 - (21 * value) / (highest || 1)).toFixed(1)}`,
    )
    .join(' ');
  return (
    <svg
      class="spark"
      viewBox="0 0 120 24"
      role="img"
      aria-label={`Between ${rateText(Math.min(...values))} and ${rateText(highest)}`}
    >
      <path class="fill" d={`M0 24 ${points} 120 24z`} />
      <polyline points={points} />
    </svg>
  );
}
