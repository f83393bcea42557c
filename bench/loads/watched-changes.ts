/** Makes changes at a fixed rate, and checks that the watches receive each one. */
import { setTimeout as delay } from 'node:timers/promises';
import { type Connection, openAll } from '../driver/connection.js';
import { Dice } from './dice.js';
import { put } from './requests.js';
import { numbered, numberedKey, Watchers, type WatchPlan } from './watchers.js';

/** An event that has not arrived after this time counts as lost. */
const timeoutMs = 20_000;

export interface FanOut {
  readonly plan: Omit<WatchPlan, 'addresses'>;
  readonly keys: number;
  readonly watchersOfKey: number;
  readonly changesPerSecond: number;
}

export class WatchedChanges {
  /** Changes made so far. */
  count = 0;
  private acknowledged = 0;
  private limit = 0;
  private readonly dice = new Dice(1);
  private timer: NodeJS.Timeout | undefined;

  private constructor(
    private readonly fanOut: FanOut,
    readonly watchers: Watchers,
    private readonly writers: readonly Connection[],
  ) {}

  /** Waits until every watch is created. */
  static async open(addresses: readonly string[], fanOut: FanOut): Promise<WatchedChanges> {
    const watchers = await Watchers.open({ ...fanOut.plan, addresses });
    try {
      return new WatchedChanges(fanOut, watchers, await openAll(addresses));
    } catch (error) {
      watchers.close();
      throw error;
    }
  }

  /** Starts making changes, up to the given number or until end(). */
  begin(changes = Number.POSITIVE_INFINITY): void {
    const [began, first] = [performance.now(), this.count];
    this.limit = first + changes;
    this.timer = setInterval(() => {
      const due = first + ((performance.now() - began) * this.fanOut.changesPerSecond) / 1_000;
      while (this.count < Math.min(due, this.limit)) this.change();
    }, 1);
  }

  measureFromNow(): void {
    this.watchers.measureFromChange(this.count);
  }

  /** Finishes the requested changes and waits until all are acknowledged and delivered. Returns any failures. */
  async end(): Promise<string[]> {
    while (this.limit < Number.POSITIVE_INFINITY && this.count < this.limit) await delay(1);
    clearInterval(this.timer);
    const { watchers, count } = this;
    const wanted = count * this.fanOut.watchersOfKey;
    const end = performance.now() + timeoutMs;
    while ((watchers.told < wanted || this.acknowledged < count) && performance.now() < end) await delay(10);
    const failures = [...watchers.failures];
    if (watchers.told !== wanted)
      failures.push(`${count} changes produced ${watchers.told} watch events, expected ${wanted}`);
    return failures;
  }

  close(): void {
    clearInterval(this.timer);
    this.watchers.close();
    for (const writer of this.writers) writer.close();
  }

  private change(): void {
    const { watchers, writers } = this;
    const change = this.count++;
    // Always change a key through the same member, so that its changes are numbered in the order in which they are
    // applied.
    const key = this.dice.below(this.fanOut.keys);
    const { path, message } = put(Buffer.from(numberedKey(key)), numbered(change));
    watchers.sent(change);
    writers[key % writers.length]?.call(path, message, {
      onMessage: () => {},
      onEnd: (status, text) => {
        if (status === 0) this.acknowledged++;
        else watchers.fail(`a change failed with status ${status}: ${text}`);
      },
    });
  }
}
