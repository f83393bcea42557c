/**
 * Decides whether a history is linearizable, using the search of Wing and Gong ("Testing and verifying concurrent
 * objects", 1993) with the pruning of Lowe ("Testing for linearizability", 2017). Each configuration (the set of
 * linearized operations plus the state) is visited once. An operation without a response is linearized only when a
 * completed one needs it.
 */
import type { Model, Operation } from './model.js';

export type Verdict =
  | { readonly kind: 'linearizable' }
  /** `problem` describes the longest linearization found and the response that does not fit. */
  | { readonly kind: 'violation'; readonly problem: string }
  /** The search exceeded its budget. */
  | { readonly kind: 'undecided'; readonly problem: string };

/** A node in the time-ordered list of the calls and returns of completed operations. */
interface ListNode<Input, Output> {
  readonly operation: Operation<Input, Output>;
  /** The operation's index in the set of linearized operations. */
  readonly id: number;
  /** Undefined if this node is itself a return. */
  readonly itsReturn: ListNode<Input, Output> | undefined;
  before: ListNode<Input, Output> | Head<Input, Output>;
  after: ListNode<Input, Output> | undefined;
}

/** The list's sentinel node. */
interface Head<Input, Output> {
  after: ListNode<Input, Output> | undefined;
}

/** A linearized operation, with the previous state for backtracking. */
type Taken<State, Input, Output> =
  | { readonly place: ListNode<Input, Output>; readonly state: State }
  | { readonly open: number; readonly state: State };

/** The maximum number of search steps. */
const defaultBudget = 5_000_000;

/** Checks the history of one object. */
export function checkHistory<State, Input, Output>(
  model: Model<State, Input, Output>,
  history: readonly Operation<Input, Output>[],
  budget = defaultBudget,
): Verdict {
  return new Search(model, history, budget).run();
}

class Search<State, Input, Output> {
  private readonly head: Head<Input, Output>;
  private readonly closed: number;
  /** Operations without a response, ordered by call time. */
  private readonly open: readonly Operation<Input, Output>[];
  private readonly effective: Uint16Array;
  private readonly visited = new Set<string>();
  private readonly taken: Taken<State, Input, Output>[] = [];
  private state: State;
  /** The number of completed operations that have been linearized. */
  private effectiveClosed = 0;
  private furthest = -1;
  private problem = '';

  constructor(
    private readonly model: Model<State, Input, Output>,
    history: readonly Operation<Input, Output>[],
    private budget: number,
  ) {
    const closed = history.filter(({ output }) => output !== undefined);
    this.open = history.filter(({ output }) => output === undefined).sort((a, b) => a.call - b.call);
    this.closed = closed.length;
    this.effective = new Uint16Array((history.length >> 4) + 1);
    this.state = model.initial;
    this.head = listOf(closed);
  }

  run(): Verdict {
    let place = this.head.after;
    for (;;) {
      if (this.effectiveClosed === this.closed) return { kind: 'linearizable' };
      if (--this.budget < 0) return { kind: 'undecided', problem: `search budget exceeded; ${this.problem}` };
      // A completed operation remains, so the walk stops at its return at the latest.
      if (place?.itsReturn !== undefined) {
        place = this.take(place) ? this.start() : place.after;
        continue;
      }
      if (place !== undefined && this.isHopeful(place) && this.takeOpen(0, place.operation.return)) {
        place = this.start();
        continue;
      }
      place = this.back();
      if (place === undefined) return { kind: 'violation', problem: this.problem };
    }
  }

  private start(): ListNode<Input, Output> | undefined {
    return this.head.after;
  }

  /** Returns false if the next operation to return needs a state that is no longer reachable. */
  private isHopeful({ operation }: ListNode<Input, Output>): boolean {
    this.remember(operation);
    const { input, output } = operation;
    return output === undefined || this.model.isPast?.(this.state, input, output) !== true;
  }

  private take(place: ListNode<Input, Output>): boolean {
    const { operation, id } = place;
    const next = this.model.step(this.state, operation.input, operation.output);
    if (next === undefined) return false;
    if (!this.enter(id, next)) return false;
    this.taken.push({ place, state: this.state });
    this.state = next;
    this.effectiveClosed++;
    unlink(place);
    if (place.itsReturn) unlink(place.itsReturn);
    return true;
  }

  /** Linearizes the first open operation, from index `from`, that can take effect before the given time. */
  private takeOpen(from: number, before: number): boolean {
    for (let i = from; i < this.open.length; i++) {
      const operation = this.open[i];
      if (operation === undefined || operation.call > before) return false;
      const id = this.closed + i;
      if (this.has(id)) continue;
      const next = this.model.step(this.state, operation.input, undefined);
      if (next === undefined || !this.enter(id, next)) continue;
      this.taken.push({ open: i, state: this.state });
      this.state = next;
      return true;
    }
    return false;
  }

  /** Backtracks one step and returns where to continue, or undefined if the search is exhausted. */
  private back(): ListNode<Input, Output> | undefined {
    for (;;) {
      const last = this.taken.pop();
      if (last === undefined) return undefined;
      this.state = last.state;
      if ('place' in last) {
        this.flip(last.place.id);
        this.effectiveClosed--;
        if (last.place.itsReturn) relink(last.place.itsReturn);
        relink(last.place);
        return last.place.after;
      }
      this.flip(this.closed + last.open);
      const blocked = this.firstReturn();
      if (blocked !== undefined && this.takeOpen(last.open + 1, blocked.operation.return)) return this.start();
    }
  }

  private firstReturn(): ListNode<Input, Output> | undefined {
    let place = this.head.after;
    while (place?.itsReturn !== undefined) place = place.after;
    return place;
  }

  /** Marks the operation as linearized, unless the resulting configuration was already visited. */
  private enter(id: number, next: State): boolean {
    this.flip(id);
    const { buffer, byteLength } = this.effective;
    const configuration = `${Buffer.from(buffer, 0, byteLength).toString('latin1')}${this.model.keyOf(next)}`;
    if (!this.visited.has(configuration)) {
      this.visited.add(configuration);
      return true;
    }
    this.flip(id);
    return false;
  }

  private has(id: number): boolean {
    return (((this.effective[id >> 4] ?? 0) >> (id & 15)) & 1) === 1;
  }

  private flip(id: number): void {
    this.effective[id >> 4] = (this.effective[id >> 4] ?? 0) ^ (1 << (id & 15));
  }

  private remember({ input, output }: Operation<Input, Output>): void {
    if (this.effectiveClosed <= this.furthest) return;
    this.furthest = this.effectiveClosed;
    this.problem =
      `${this.effectiveClosed} of ${this.closed} operations can be linearized, up to ${this.model.describeState(this.state)}; ` +
      `not this one: ${this.model.describe(input, output)}`;
  }
}

/** Builds the time-ordered list of calls and returns. On a tie, calls come first. */
function listOf<Input, Output>(operations: readonly Operation<Input, Output>[]): Head<Input, Output> {
  const head: Head<Input, Output> = { after: undefined };
  const places: ListNode<Input, Output>[] = [];
  operations.forEach((operation, id) => {
    const itsReturn = { operation, id, itsReturn: undefined, before: head, after: undefined };
    places.push({ operation, id, itsReturn, before: head, after: undefined }, itsReturn);
  });
  const timeOf = ({ operation, itsReturn }: ListNode<Input, Output>) => (itsReturn ? operation.call : operation.return);
  places.sort((a, b) => timeOf(a) - timeOf(b) || Number(!a.itsReturn) - Number(!b.itsReturn));
  let last: ListNode<Input, Output> | Head<Input, Output> = head;
  for (const place of places) {
    place.before = last;
    last.after = place;
    last = place;
  }
  return head;
}

function unlink<Input, Output>({ before, after }: ListNode<Input, Output>): void {
  before.after = after;
  if (after) after.before = before;
}

/** Undoes unlink(). Several unlinks must be undone in reverse order. */
function relink<Input, Output>(place: ListNode<Input, Output>): void {
  place.before.after = place;
  if (place.after) place.after.before = place;
}
