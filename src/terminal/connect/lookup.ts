import dns, { type LookupAddress } from 'node:dns';
import type { LookupFunction } from 'node:net';
import { promisify } from 'node:util';
import { LastAddresses } from '../../client/connection/last-addresses.js';

/** Returns the `lookup` option for the connections to one host. */
export function lookupWithFallback(): LookupFunction {
  const addresses = new LastAddresses<LookupAddress[]>();
  return (host, options, done) =>
    addresses
      .resolve(() => promisify(dns.lookup)(host, { ...options, all: true }))
      .then(
        (found) => (options.all ? done(null, found) : done(null, found[0]?.address ?? '', found[0]?.family)),
        (error: Error) => done(error, []),
      );
}
