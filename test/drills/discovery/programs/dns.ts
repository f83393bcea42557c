/** Resolves SRV records, and caches them for their TTL. */
import { Resolver } from 'node:dns/promises';
import { consume, roundRobin, settings } from './consume.js';

const resolver = new Resolver();
resolver.setServers(settings.members.flatMap(({ dns }) => dns ?? []));

consume((service) => {
  const name = `${service}.${settings.namespace}.service.quorate`;
  let addresses: string[] = [];
  let expiresMs = 0;
  return roundRobin(async () => {
    const nowMs = Date.now();
    if (nowMs < expiresMs) return addresses;
    // Node reports TTLs only for addresses. All instances have the same one.
    const [[host], records] = await Promise.all([resolver.resolve4(name, { ttl: true }), resolver.resolveSrv(name)]);
    if (!host) return [];
    addresses = records.map(({ port }) => `${host.address}:${port}`);
    expiresMs = nowMs + host.ttl * 1_000;
    return addresses;
  });
});
