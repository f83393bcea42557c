import type { ComponentChildren } from 'preact';
import { useEffect, useLayoutEffect, useRef } from 'preact/hooks';
import { Loading, WaitBar } from './loading.js';
import { useRowWindow } from './row-window.js';
import { Steady } from './steady.js';
import { type Column, type Order, TableHead } from './table-head.js';

/** From so many rows on only those in sight are in the page. */
export const manyRows = 200;

interface Props<Row> {
  readonly label: string;
  readonly columns: readonly Column<Row>[];
  /** Undefined while they load. */
  readonly rows: readonly Row[] | undefined;
  readonly keyOf: (row: Row) => string;
  /** Changes with the filter; see Steady. */
  readonly asked?: string;
  /** How many are read: the rows of a further page were asked for, and do not wait. */
  readonly pages?: number | undefined;
  readonly order?: Order;
  /** In place of a table without rows. */
  readonly empty?: ComponentChildren;
  /** Long, however few rows the filter leaves. */
  readonly many?: boolean;
  readonly class?: string;
  /** Key of the chosen row. */
  readonly chosen?: string | undefined;
  /** A row was clicked, or reached by an arrow. */
  readonly onChoose?: (row: Row) => void;
  /** The last row is in sight: time for the next page. */
  readonly onEnd?: () => void;
}

/** A live table. Arrows move in it, Enter follows the link of a row, Space ticks its box. */
export function Table<Row>(props: Props<Row>) {
  const { rows, order } = props;
  if (!rows) return <Placeholder {...props} />;
  const asked = `${props.asked} ${order?.by} ${order?.turn}`;
  return (
    <Steady rows={rows} keyOf={props.keyOf} asked={`${asked} ${props.pages}`}>
      {(shown, classOf) =>
        shown.length === 0 && props.empty ? (
          props.empty
        ) : (
          <Rows {...props} rows={shown} asked={asked} classOf={classOf} />
        )
      }
    </Steady>
  );
}

function Rows<Row>(props: Props<Row> & { rows: readonly Row[]; classOf: (row: Row) => string | undefined }) {
  const { rows, columns, keyOf, chosen, onChoose } = props;
  const many = props.many || rows.length >= manyRows;
  const { port, first, end, rowHeight, page, onScroll, reveal } = useRowWindow(rows.length, many);
  const chosenIndex = () => (chosen === undefined ? -1 : rows.findIndex((row) => keyOf(row) === chosen));

  // A row that an arrow reaches may only be in the page after the next render.
  const wanted = useRef<number | undefined>(undefined);
  const focusWanted = () => {
    const row = port.current?.querySelector<HTMLElement>(`[data-index="${wanted.current}"]`);
    if (row) wanted.current = undefined;
    row?.focus({ preventScroll: many });
  };
  useLayoutEffect(() => {
    focusWanted();
    // Tab enters a long table once.
    for (const control of port.current?.querySelectorAll<HTMLElement>('tbody :is(a, input, button)') ?? [])
      if (control.tabIndex < 0 !== many) control.tabIndex = many ? -1 : 0;
  });
  const revealChosen = useLatest(() => reveal(Math.max(0, chosenIndex())));
  useLayoutEffect(revealChosen, [props.asked]);
  const tellOfEnd = useLatest(() => {
    if (end === rows.length) props.onEnd?.();
  });
  useEffect(tellOfEnd, [end, rows.length]);

  const onKeyDown = (event: KeyboardEvent) => {
    if (!(event.target instanceof HTMLElement) || event.altKey || event.ctrlKey || event.metaKey) return;
    if (event.target.matches('tr')) activate(event.target, event);
    const step = stepOf(event.key, page);
    if (step === undefined) return;
    event.preventDefault();
    const from = Number(event.target.closest('tr')?.dataset.index ?? Math.max(chosenIndex(), first - 1));
    const to = Math.max(0, Math.min(rows.length - 1, from + step));
    wanted.current = to;
    reveal(to);
    focusWanted();
    if (rows[to] !== undefined) onChoose?.(rows[to]);
  };

  return (
    <section
      ref={port}
      class={many ? 'many' : 'scroll'}
      aria-label={`${props.label}: arrow keys move`}
      tabIndex={0}
      onScroll={onScroll}
      onKeyDown={onKeyDown}
    >
      <table class={props.class} aria-label={props.label} aria-rowcount={many ? rows.length + 1 : undefined}>
        <TableHead columns={columns} order={props.order} fixed={many} />
        <tbody style={{ '--above': `${first * rowHeight}px`, '--below': `${(rows.length - end) * rowHeight}px` }}>
          {rows.slice(first, end).map((row, at) => (
            <tr
              // By place, so that a key press in the filter changes texts and builds no rows.
              key={many ? first + at : keyOf(row)}
              class={props.classOf(row)}
              tabIndex={-1}
              data-index={first + at}
              aria-rowindex={many ? first + at + 2 : undefined}
              aria-selected={onChoose && keyOf(row) === chosen}
              onClick={onChoose && (() => onChoose(row))}
            >
              {columns.map((column) => cellOf(column, column.cell(row)))}
            </tr>
          ))}
        </tbody>
      </table>
    </section>
  );
}

function cellOf<Row>(column: Column<Row>, content: ComponentChildren) {
  const kind = `${column.class ?? ''} ${column.cellClass ?? ''}`;
  return column.names ? (
    <th scope="row" class={kind}>
      {content}
    </th>
  ) : (
    <td class={kind}>{content}</td>
  );
}

function stepOf(key: string, page: number): number | undefined {
  return { ArrowDown: 1, ArrowUp: -1, PageDown: page, PageUp: -page, Home: -Infinity, End: Infinity }[key];
}

function activate(row: HTMLElement, event: KeyboardEvent): void {
  const control = { Enter: 'a', ' ': 'input' }[event.key];
  if (control === undefined) return;
  event.preventDefault();
  row.querySelector<HTMLElement>(control)?.click();
}

function Placeholder<Row>({ label, columns }: Props<Row>) {
  return (
    <Loading what={label.toLowerCase()}>
      <div class="scroll">
        <table>
          <TableHead columns={columns} />
          <tbody>
            {[120, 96, 110, 84, 128, 90].map((width) => (
              <tr key={width}>
                {columns.map((column) => cellOf(column, <WaitBar width={column.names ? width : 52} />))}
              </tr>
            ))}
          </tbody>
        </table>
      </div>
    </Loading>
  );
}

/** Calls the function of the latest render. An effect keeps its function until it runs again, and with it all the rows of that render. */
function useLatest(act: () => void): () => void {
  const latest = useRef(act);
  latest.current = act;
  return () => latest.current();
}
