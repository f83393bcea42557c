import dns, { type LookupAddress } from 'node:dns';
import type { LookupFunction } from 'node:net';
import { promisify } from 'node:util';
import { LastAddresses } from '../../client/connection/last-addresses.js';
import { asResolved } from '../../client/connection/name-addresses.js';

/** Returns the `lookup` option for the connections to one host. */
export function lookupWithFallback(arrange = asResolved): LookupFunction {
  const addresses = new LastAddresses<LookupAddress[]>();
  return (host, options, done) =>
    addresses
      .resolve(() => promisify(dns.lookup)(host, { ...options, all: true }))
      .then((found) => arrange(found, ({ address }) => address))
      .then(
        (found) => (options.all ? done(null, found) : done(null, found[0]?.address ?? '', found[0]?.family)),
        (error: Error) => done(error, []),
      );
}
