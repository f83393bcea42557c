import { RecentMap } from '../../base/recent-map.js';

/** Wrong passwords that cost no time: for a name from one address; and from one address, or for one name, in all. */
const freeOfPair = 5;
const freeInAll = 20;
/** The wait doubles with each further one. */
const firstWaitMs = 1_000;
const longestWaitMs = 30_000;
const forgetMs = 600_000;
const remembered = 10_000;

/**
 * Who guesses passwords has to wait. A name that has logged in from an address is held up there only by its own mistakes, so that nobody locks others out by
 * guessing.
 */
export class LoginThrottle {
  private readonly failures = new RecentMap<string, { readonly count: number; readonly atMs: number }>(remembered);
  private readonly trusted = new RecentMap<string, true>(remembered);

  /** Until a password of theirs is looked at again; 0: now. */
  waitMs(address: string, name: string, now: number): number {
    const [pair, ...wider] = countersOf(address, name);
    const others = this.trusted.has(pair) ? [] : wider.map((counter) => this.until(counter, freeInAll));
    return Math.max(now, this.until(pair, freeOfPair), ...others) - now;
  }

  onWrong(address: string, name: string, now: number): void {
    for (const counter of countersOf(address, name)) {
      const known = this.failures.get(counter);
      const before = known && now - known.atMs < forgetMs ? known.count : 0;
      this.failures.set(counter, { count: before + 1, atMs: now });
    }
  }

  /** What was counted stays: a program that logs in often would wipe out the guesses of its neighbour. */
  onRight(address: string, name: string): void {
    this.trusted.set(countersOf(address, name)[0], true);
  }

  private until(counter: string, free: number): number {
    const known = this.failures.get(counter);
    if (!known || known.count < free) return 0;
    return known.atMs + Math.min(longestWaitMs, firstWaitMs * 2 ** (known.count - free));
  }
}

function countersOf(address: string, name: string): readonly [pair: string, address: string, name: string] {
  return [`both ${address} ${name}`, `address ${address}`, `name ${name}`];
}
