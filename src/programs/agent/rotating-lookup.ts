import type { LookupAddress } from 'node:dns';
import type { LookupFunction } from 'node:net';
import { lookupWithFallback } from '../../terminal/connect/lookup.js';

/**
 * Looks up a name that may have an address for each member. Node.js connects to the first address that accepts, which a
 * member that is cut off still does.
 */
export class RotatingLookup {
  private readonly resolve = lookupWithFallback();
  private first: string | undefined;
  private hasFailed = false;

  /** Makes new connections start with the next address. */
  skip(): void {
    this.hasFailed = true;
  }

  readonly lookup: LookupFunction = (host, options, done) =>
    this.resolve(host, { ...options, all: true }, (error, found) => {
      if (error || typeof found === 'string') return done(error, found);
      const ordered = this.order(found);
      if (options.all) done(null, ordered);
      else done(null, ordered[0]?.address ?? '', ordered[0]?.family);
    });

  private order(found: readonly LookupAddress[]): LookupAddress[] {
    this.first ??= found[0]?.address;
    // DNS servers shuffle their records.
    const sorted = found.toSorted((a, b) => a.family - b.family || a.address.localeCompare(b.address));
    const current = sorted.findIndex(({ address }) => address === this.first);
    const start = current < 0 || this.hasFailed ? (current + 1) % sorted.length : current;
    this.first = sorted[start]?.address;
    this.hasFailed = false;
    return [...sorted.slice(start), ...sorted.slice(0, start)];
  }
}
