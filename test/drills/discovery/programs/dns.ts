/** Resolves SRV records, and caches them for their TTL. */
import { Resolver } from 'node:dns/promises';
import { consume, roundRobin, settings } from './consume.js';

const resolver = new Resolver();
resolver.setServers(settings.members.flatMap(({ dns }) => dns ?? []));

/** An SRV target encodes its address, which therefore never changes. */
const targets = new Map<string, string | undefined>();

async function addressOf(target: string): Promise<string | undefined> {
  if (!targets.has(target)) targets.set(target, (await resolver.resolve4(target))[0]);
  return targets.get(target);
}

consume((service) => {
  const name = `${service}.${settings.namespace}.service.quorate`;
  let addresses: string[] = [];
  let expiresMs = 0;
  return roundRobin(async () => {
    const nowMs = Date.now();
    if (nowMs < expiresMs) return addresses;
    // Node reports TTLs only for addresses.
    const [[host], records] = await Promise.all([resolver.resolve4(name, { ttl: true }), resolver.resolveSrv(name)]);
    if (!host) return [];
    addresses = await Promise.all(records.map(async ({ name, port }) => `${await addressOf(name)}:${port}`));
    expiresMs = nowMs + host.ttl * 1_000;
    return addresses;
  });
});
