import type { ComponentChildren } from 'preact';
import { useEffect, useReducer, useRef } from 'preact/hooks';
import { number } from '../text/words.js';
import { SteadyRows } from './steady-rows.js';

interface Props<Row> {
  readonly rows: readonly Row[];
  readonly keyOf: (row: Row) => string;
  /**
   * Identifies the current filter and sort order. When it changes, the rows update immediately, even if the user is
   * interacting with the list.
   */
  readonly asked?: string;
  readonly children: (rows: readonly Row[], classOf: (row: Row) => string | undefined) => ComponentChildren;
}

/** Wraps a live list. While it has the pointer or the focus, new rows are held behind a "3 new" button. */
export function Steady<Row>({ rows, keyOf, asked = '', children }: Props<Row>) {
  const box = useRef<HTMLDivElement>(null);
  const state = useRef<{ asked: string; list: SteadyRows<Row> }>(null);
  if (state.current?.asked !== asked) state.current = { asked, list: new SteadyRows(rows, keyOf) };
  const { list } = state.current;
  list.update(rows, box.current?.matches(':hover, :has(:focus-visible)') ?? false, Date.now());
  const redraw = useRedraw(list.settlesAt);

  // Redraw asynchronously, once the focus has moved to its new element.
  const left = () => list.isHeld && setTimeout(redraw);
  const release = () => redraw(list.update(rows, false, Date.now()));
  const classOf = (row: Row) => (list.gone.has(keyOf(row)) ? 'gone' : list.isNew(keyOf(row)) ? 'new' : undefined);
  return (
    <div class="steady" ref={box} onPointerLeave={left} onFocusOut={left}>
      {list.waiting > 0 && (
        <button class="button chip waiting" type="button" onClick={release}>
          {number(list.waiting)} new
        </button>
      )}
      {children(list.rows, classOf)}
    </div>
  );
}

/** Re-renders at the given time. Returns a function that re-renders immediately. */
function useRedraw(at: number | undefined): (cause: unknown) => void {
  const [, redraw] = useReducer<number, unknown>((turn) => turn + 1, 0);
  useEffect(() => {
    const timer = at === undefined ? undefined : setTimeout(redraw, at - Date.now() + 10);
    return () => clearTimeout(timer);
  }, [at]);
  return redraw;
}
