import type { ComponentChildren } from 'preact';
import { useEffect, useLayoutEffect, useRef } from 'preact/hooks';
import { Loading, WaitBar } from './loading.js';
import { useRowWindow } from './row-window.js';
import { Steady } from './steady.js';
import { type Column, type Order, TableHead } from './table-head.js';

/** Tables with at least this many rows are virtualized. */
export const manyRows = 200;

interface Props<Row> {
  readonly label: string;
  readonly columns: readonly Column<Row>[];
  /** The rows, or undefined while loading. */
  readonly rows: readonly Row[] | undefined;
  readonly keyOf: (row: Row) => string;
  /** Identifies the current filter. When it changes, the rows update immediately (see Steady). */
  readonly asked?: string;
  /** The number of loaded pages. Rows of a newly loaded page are shown immediately. */
  readonly pages?: number | undefined;
  readonly order?: Order;
  /** Shown instead of the table if there are no rows. */
  readonly empty?: ComponentChildren;
  /** Virtualizes the table even if the filter leaves few rows. */
  readonly many?: boolean;
  readonly class?: string;
  /** The key of the selected row. */
  readonly chosen?: string | undefined;
  /** Called when a row is clicked or reached with the arrow keys. */
  readonly onChoose?: (row: Row) => void;
  /** Called when the last row becomes visible, to load the next page. */
  readonly onEnd?: () => void;
}

/** A live table. Arrow keys move between rows, Enter follows a row's link, and Space toggles its checkbox. */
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

  // The row to focus. In a virtualized table it may exist only after the next render.
  const wanted = useRef<number | undefined>(undefined);
  const focusWanted = () => {
    const row = port.current?.querySelector<HTMLElement>(`[data-index="${wanted.current}"]`);
    if (row) wanted.current = undefined;
    row?.focus({ preventScroll: many });
  };
  useLayoutEffect(() => {
    focusWanted();
    // Make a virtualized table a single tab stop.
    for (const control of port.current?.querySelectorAll<HTMLElement>('tbody :is(a, input, button)') ?? [])
      if (control.tabIndex < 0 !== many) control.tabIndex = many ? -1 : 0;
  });
  const revealChosen = useLatest(() => reveal(Math.max(0, chosenIndex())));
  useLayoutEffect(revealChosen, [props.asked]);
  const notifyEnd = useLatest(() => {
    if (end === rows.length) props.onEnd?.();
  });
  useEffect(notifyEnd, [end, rows.length]);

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
      aria-label={`${props.label}: use the arrow keys to navigate`}
      tabIndex={0}
      onScroll={onScroll}
      onKeyDown={onKeyDown}
    >
      <table class={props.class} aria-label={props.label} aria-rowcount={many ? rows.length + 1 : undefined}>
        <TableHead columns={columns} order={props.order} fixed={many} />
        <tbody style={{ '--above': `${first * rowHeight}px`, '--below': `${(rows.length - end) * rowHeight}px` }}>
          {rows.slice(first, end).map((row, at) => (
            <tr
              // Key by position, so that filtering updates existing rows instead of recreating them.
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

/**
 * Returns a function that calls the latest `act`. An effect that captured `act` directly would keep an old closure and
 * its table rows in memory.
 */
function useLatest(act: () => void): () => void {
  const latest = useRef(act);
  latest.current = act;
  return () => latest.current();
}
