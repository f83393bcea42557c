import type { ComponentChildren } from 'preact';
import { useMemo, useState } from 'preact/hooks';
import { setQuery } from '../frame/router.js';
import { useParameter } from './filters.js';

export interface Column<Row> {
  readonly title: string;
  /** Shown in place of the title. */
  readonly head?: ComponentChildren;
  readonly cell: (row: Row) => ComponentChildren;
  /** True if the column's cells are row headers. */
  readonly names?: boolean;
  /**
   * Classes for the header and cells: `num` for numbers, and `opt`, `snug` or `roomy` to hide the column in narrower
   * windows.
   */
  readonly class?: string;
  /** Classes for the cells only, such as `mono` or `quiet`. */
  readonly cellClass?: string;
  /** The column's width in a virtualized table, where columns cannot size to their content. */
  readonly width?: string;
}

export interface Order {
  /** The titles of the sortable columns. */
  readonly titles: readonly string[];
  readonly by: string;
  /** Counts clicks on a column header, so that clicking the same column sorts again. */
  readonly turn: number;
  choose(title: string): void;
}

/**
 * Sorts rows by the `?sort=` parameter.
 * @param orders Comparators by column title. The first is the default.
 */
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
              <button type="button" title="Sort by this column" onClick={() => order.choose(title)}>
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
