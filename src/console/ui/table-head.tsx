import type { ComponentChildren } from 'preact';
import { useMemo, useState } from 'preact/hooks';
import { setQuery } from '../frame/router.js';
import { useParameter } from './filters.js';

export interface Column<Row> {
  readonly title: string;
  /** Shown in place of the title. */
  readonly head?: ComponentChildren;
  readonly cell: (row: Row) => ComponentChildren;
  /** Its cells name their rows. */
  readonly names?: boolean;
  /** Of head and cells: `num`; `opt`, `snug` and `roomy` for what narrower windows do without. */
  readonly class?: string;
  /** Of the cells alone: `mono`, `quiet`. */
  readonly cellClass?: string;
  /** In a long table, whose columns cannot follow their contents. */
  readonly width?: string;
}

export interface Order {
  /** Titles of the columns that one can sort by. */
  readonly titles: readonly string[];
  readonly by: string;
  /** Counts the times that the person asked. */
  readonly turn: number;
  choose(title: string): void;
}

/** Sorts by `?sort=`. @param orders by the title of a column; the first is the default */
export function useOrder<Row>(
  rows: readonly Row[] | undefined,
  orders: Readonly<Record<string, (a: Row, b: Row) => number>>,
) {
  const titles = Object.keys(orders);
  const wanted = useParameter('sort');
  const by = titles.find((title) => title.toLowerCase() === wanted) ?? titles[0] ?? '';
  const [turn, setTurn] = useState(0);
  const choose = (title: string) => {
    setQuery({ sort: title === titles[0] ? undefined : title.toLowerCase() });
    setTurn(turn + 1);
  };
  const order: Order = { titles, by, turn, choose };
  return { order, sorted: useMemo(() => rows?.toSorted(orders[by]), [rows, orders, by]) };
}

export function TableHead<Row>({
  columns,
  order,
  fixed,
}: {
  columns: readonly Column<Row>[];
  order?: Order | undefined;
  fixed?: boolean;
}) {
  return (
    <thead>
      <tr aria-rowindex={fixed ? 1 : undefined}>
        {columns.map(({ title, head = title, class: kind, width }) => (
          <th
            key={title}
            scope="col"
            class={kind}
            style={{ width: fixed ? width : undefined }}
            aria-sort={order?.by === title ? 'other' : undefined}
          >
            {order?.titles.includes(title) ? (
              <button type="button" title="Sort anew" onClick={() => order.choose(title)}>
                {title}
                {order.by === title && ' ↓'}
              </button>
            ) : (
              head
            )}
          </th>
        ))}
      </tr>
    </thead>
  );
}
