/**
 * Virtual time: a single event queue, with pending promises drained after each event, and one seed for all randomness.
 */
import { type Random, seededRandom } from '../../src/base/random.js';
import { Trace } from './trace.js';

/**
 * The owner of events: a member process, or the simulation itself. A dead scope's events are dropped; a paused scope's
 * events wait.
 */
export class Scope {
  alive = true;
  paused = false;
  held: Event[] = [];

  constructor(
    readonly name: string,
    /** Incremented when the member loses data between two processes. */
    readonly life = 0,
  ) {}
}

interface Event {
  readonly at: number;
  readonly order: number;
  readonly scope: Scope;
  readonly run: () => void;
}

/** A failed check. */
export interface Violation {
  readonly checker: string;
  readonly sentence: string;
}

export class World {
  /** Virtual milliseconds since the start of the run. */
  now = 0;
  events = 0;
  readonly trace = new Trace(() => this.now);
  readonly always = new Scope('world');
  /** Called after each event, once its promises have settled. */
  afterEvent: (scope: Scope) => void = () => {};
  private happened: Scope | undefined;
  private first: Violation | undefined;
  private readonly heap: Event[] = [];
  private order = 0;
  private turns = 0;

  constructor(readonly seed: number) {}

  get violation(): Violation | undefined {
    return this.first;
  }

  /** The scope of the current event. */
  get scope(): Scope {
    return this.happened ?? this.always;
  }

  /** Records a violation. Only the first is kept, because later ones may be its consequences. */
  violated(checker: string, message: string): void {
    if (this.first) return;
    this.first = { checker, sentence: message };
    this.trace.note('VIOLATION', '', `${checker}: ${message}`);
  }

  /** Returns an independent random stream for each name, so that one component's draws do not affect another's. */
  random(name: string): Random {
    let hash = this.seed >>> 0;
    for (let i = 0; i < name.length; i++) hash = Math.imul(hash ^ name.charCodeAt(i), 0x01000193) >>> 0;
    return seededRandom(Math.imul(hash ^ (hash >>> 15), 0x2c1b3c6d) ^ this.seed);
  }

  /** Schedules an event after `delay` milliseconds. */
  after(delay: number, scope: Scope, run: () => void): void {
    this.push({ at: this.now + delay, order: this.order++, scope, run });
  }

  /** Lets the real event loop turn within the current event, for code that waits for it. Normally it never turns. */
  awaitTurns(): void {
    this.turns = 2;
  }

  /** Resolves after `delay` milliseconds, or never if the scope dies first. */
  sleep(delay: number, scope: Scope): Promise<void> {
    return new Promise((resolve) => this.after(delay, scope, resolve));
  }

  pause(scope: Scope): void {
    scope.paused = true;
  }

  resume(scope: Scope): void {
    scope.paused = false;
    for (const { scope: owner, run } of scope.held.splice(0)) this.after(0, owner, run);
  }

  /** Runs events and their promises until the condition holds, a violation is found or the time is reached. */
  advance(until: number, condition: () => boolean = () => false): Promise<void> {
    return new Promise((resolve, reject) => {
      const step = (): void => {
        try {
          const next = this.heap[0];
          if (this.first || condition() || !next || next.at > until) {
            if (!this.first && (!next || next.at > until) && this.now < until) this.now = until;
            resolve();
            return;
          }
          this.happen(this.pop());
        } catch (error) {
          reject(error instanceof Error ? error : new Error(String(error)));
          return;
        }
        queueMicrotask(drained);
      };
      // A nextTick callback queued from a microtask runs after all microtasks.
      const drained = (): void => process.nextTick(seen);
      const seen = (): void => {
        try {
          if (this.happened) this.afterEvent(this.happened);
          if (this.turns > 0) {
            this.turns--;
            setImmediate(drained);
            return;
          }
        } catch (error) {
          reject(error instanceof Error ? error : new Error(String(error)));
          return;
        }
        step();
      };
      queueMicrotask(() => process.nextTick(step));
    });
  }

  /** Runs events until the promise settles. */
  async during(promise: Promise<void>): Promise<void> {
    let settled = false;
    const ends = (): void => {
      settled = true;
    };
    promise.then(ends, ends);
    await this.advance(Number.POSITIVE_INFINITY, () => settled);
    if (!this.first) await promise;
  }

  private happen(event: Event): void {
    this.now = event.at;
    const { scope } = event;
    this.happened = undefined;
    if (!scope.alive) return;
    if (scope.paused) {
      scope.held.push(event);
      return;
    }
    this.events++;
    this.happened = scope;
    try {
      event.run();
    } catch (error) {
      this.trace.note('stack', scope.name, error instanceof Error ? (error.stack ?? '') : '');
      this.violated('assertion', `${scope.name}: ${String(error)}`);
    }
  }

  private push(event: Event): void {
    const { heap } = this;
    let at = heap.length;
    heap.push(event);
    while (at > 0) {
      const parent = (at - 1) >> 1;
      const other = heap[parent] as Event;
      if (before(other, event)) break;
      heap[at] = other;
      at = parent;
    }
    heap[at] = event;
  }

  private pop(): Event {
    const { heap } = this;
    const top = heap[0] as Event;
    const last = heap.pop() as Event;
    if (heap.length === 0) return top;
    let at = 0;
    for (;;) {
      let child = 2 * at + 1;
      if (child >= heap.length) break;
      const right = heap[child + 1];
      if (right && before(right, heap[child] as Event)) child++;
      const smaller = heap[child] as Event;
      if (before(last, smaller)) break;
      heap[at] = smaller;
      at = child;
    }
    heap[at] = last;
    return top;
  }
}

function before(a: Event, b: Event): boolean {
  return a.at < b.at || (a.at === b.at && a.order < b.order);
}
