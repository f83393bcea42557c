import type { ComponentChildren } from 'preact';
import { useEffect, useReducer, useRef } from 'preact/hooks';
import { number } from '../text/words.js';
import { SteadyRows } from './steady-rows.js';

interface Props<Row> {
  readonly rows: readonly Row[];
  readonly keyOf: (row: Row) => string;
  /** Changes when the person asks for other rows or another order: these are shown at once. */
  readonly asked?: string;
  readonly children: (rows: readonly Row[], classOf: (row: Row) => string | undefined) => ComponentChildren;
}

/** Around a live list. While the pointer or the focus is in it, new rows wait behind "3 new". */
export function Steady<Row>({ rows, keyOf, asked = '', children }: Props<Row>) {
  const box = useRef<HTMLDivElement>(null);
  const state = useRef<{ asked: string; list: SteadyRows<Row> }>(null);
  if (state.current?.asked !== asked) state.current = { asked, list: new SteadyRows(rows, keyOf) };
  const { list } = state.current;
  list.update(rows, box.current?.matches(':hover, :has(:focus-visible)') ?? false, Date.now());
  const redraw = useRedraw(list.settlesAt);

  // A moment later it is known where the focus went.
  const left = () => list.waiting + list.gone.size > 0 && setTimeout(redraw);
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

/** Renders again at that time, and whenever what it returns is called. */
function useRedraw(at: number | undefined): (cause: unknown) => void {
  const [, redraw] = useReducer<number, unknown>((turn) => turn + 1, 0);
  useEffect(() => {
    const timer = at === undefined ? undefined : setTimeout(redraw, at - Date.now() + 10);
    return () => clearTimeout(timer);
  }, [at]);
  return redraw;
}
