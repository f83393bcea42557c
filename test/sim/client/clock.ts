/**
 * Virtual time. The program gets it through Node's global timers and clocks, and the model through `at()`. Promises,
 * `nextTick` and `setImmediate` stay real and take no virtual time. No real I/O takes part, so their order is fixed.
 */
import { setImmediate as nextTurn } from 'node:timers/promises';
import type { Patches } from './patches.js';

const epochMs = Date.UTC(2030, 0, 1);
/** The process has run for a while, so that 0 means "never". */
const uptimeMs = 100_000;
/** Node's HTTP/2 session hands a write on through up to two immediates of its own, which are not visible here. */
const quietTurns = 3;

interface Event {
  readonly at: number;
  readonly run: () => void;
}

export class Clock {
  /** Milliseconds since the start of the scenario. */
  now = 0;
  readonly timers = new Set<ProgramTimer>();
  /** The latest first. */
  private readonly events: Event[] = [];
  /** The timers that have come due during a pause of the program. Undefined while it runs. */
  private overdue: (() => void)[] | undefined;
  private onResumed: (() => void) | undefined;
  private isProgramBusy = false;

  get isPaused(): boolean {
    return this.overdue !== undefined;
  }

  /** Events with the same time run in the order in which they were added. */
  at(at: number, run: () => void): void {
    const { events } = this;
    const index = events.findLastIndex((event) => event.at > at) + 1;
    events.splice(index, 0, { at, run });
  }

  after(ms: number, run: () => void): void {
    this.at(this.now + ms, run);
  }

  every(ms: number, run: () => void): void {
    this.after(ms, () => {
      run();
      this.every(ms, run);
    });
  }

  /** Time stands still until the program has been quiet for a few turns of the event loop. */
  noteProgramActivity(): void {
    this.isProgramBusy = true;
  }

  runInProgram(run: () => void): void {
    if (this.overdue) this.overdue.push(run);
    else {
      this.noteProgramActivity();
      run();
    }
  }

  pauseProgram(): void {
    this.overdue ??= [];
  }

  /** @param readSockets called after the overdue timers and before any immediate, as in Node's event loop */
  resumeProgram(readSockets: () => void): void {
    this.onResumed = readSockets;
  }

  async runUntil(end: number): Promise<void> {
    await this.settle();
    for (let next = this.events.at(-1); next && next.at <= end; next = this.events.at(-1)) {
      this.events.pop();
      this.now = Math.max(this.now, next.at);
      next.run();
      await this.settle();
    }
    this.now = end;
  }

  install(patches: Patches): void {
    const now = () => epochMs + Math.floor(this.now);
    const start =
      (repeats: boolean) =>
      (callback: (...values: unknown[]) => void, ms = 0, ...values: unknown[]) =>
        new ProgramTimer(this, () => callback(...values), ms, repeats).refresh();
    const clear = (timer: { close(): unknown } | null | undefined) => void timer?.close();
    const { setImmediate } = globalThis;
    patches.set(globalThis, 'setTimeout', start(false));
    patches.set(globalThis, 'setInterval', start(true));
    patches.set(globalThis, 'clearTimeout', clear);
    patches.set(globalThis, 'clearInterval', clear);
    patches.set(globalThis, 'setImmediate', (callback: (...values: unknown[]) => void, ...values: unknown[]) => {
      this.noteProgramActivity();
      return setImmediate(callback, ...values);
    });
    patches.set(performance, 'now', () => uptimeMs + this.now);
    patches.set(Date, 'now', now);
    const construct = (real: DateConstructor, values: unknown[]) =>
      Reflect.construct(real, values.length > 0 ? values : [now()]);
    patches.set(globalThis, 'Date', new Proxy(Date, { construct }));
  }

  private async settle(): Promise<void> {
    await afterTicks();
    if (this.onResumed) await this.catchUp(this.onResumed);
    for (let left = this.isProgramBusy ? quietTurns : 0; left > 0; left = this.isProgramBusy ? quietTurns : left - 1) {
      this.isProgramBusy = false;
      await nextTurn();
    }
  }

  private async catchUp(readSockets: () => void): Promise<void> {
    const { overdue = [] } = this;
    this.overdue = undefined;
    this.onResumed = undefined;
    for (const run of overdue) {
      this.runInProgram(run);
      await afterTicks();
    }
    readSockets();
  }
}

function afterTicks(): Promise<void> {
  return new Promise((resolve) => process.nextTick(resolve));
}

/** Stands in for `NodeJS.Timeout`. */
class ProgramTimer {
  private isReferenced = true;
  private starts = 0;

  constructor(
    private readonly clock: Clock,
    private readonly callback: () => void,
    private readonly ms: number,
    private readonly repeats: boolean,
  ) {}

  refresh(): this {
    const { clock, ms } = this;
    const start = ++this.starts;
    const fire = (): void => {
      if (start !== this.starts) return;
      if (this.repeats) this.refresh();
      else this.close();
      this.callback();
    };
    clock.timers.add(this);
    clock.after(ms >= 1 && ms < 2 ** 31 ? Math.trunc(ms) : 1, () => start === this.starts && clock.runInProgram(fire));
    return this;
  }

  close(): void {
    this.starts++;
    this.clock.timers.delete(this);
  }

  ref(): this {
    this.isReferenced = true;
    return this;
  }

  unref(): this {
    this.isReferenced = false;
    return this;
  }

  hasRef(): boolean {
    return this.isReferenced;
  }
}
