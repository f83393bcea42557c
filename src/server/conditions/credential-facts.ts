import type { SeenCredentials, TokenFacts } from '../../base/conditions/credentials.js';
import type { Facts } from '../../base/conditions/table.js';
import { wallNow } from '../../base/wall-clock.js';
import { isExpiring } from '../auth/token-expiry.js';
import type { Calls } from '../call/calls.js';

export function seenCredentials({ deniedTokens, tls }: Calls): SeenCredentials {
  const nowMs = wallNow();
  return { deniedTokens: deniedTokens.recent(nowMs), clientCertificates: tls?.clients?.expiring(nowMs) ?? [] };
}

/** Merges the announced tokens with what the given members have seen, by default only this one. */
export function credentialFacts(
  calls: Calls,
  seen: readonly SeenCredentials[] = [seenCredentials(calls)],
): Pick<Facts, 'tokens' | 'clientCertificates'> {
  const nowMs = wallNow();
  const announced = calls.replica.machine.auth.tokens
    .all((token) => isExpiring(token, nowMs))
    .map(({ user, name, expiresAtMs }): TokenFacts => ({ user, name, expiresAtMs }));
  const denied = seen
    .flatMap((each) => each.deniedTokens)
    .sort((a, b) => (a.denied?.atMs ?? 0) - (b.denied?.atMs ?? 0));
  const certificates = seen
    .flatMap((each) => each.clientCertificates)
    .sort((a, b) => b.expiresAtMs - a.expiresAtMs || a.used.atMs - b.used.atMs);
  return {
    tokens: lastOfEach([...announced, ...denied], ({ user, name }) => `${user}/${name}`),
    clientCertificates: lastOfEach(certificates, ({ name }) => name),
  };
}

/** Returns the last item with each key, in the order of the keys. */
function lastOfEach<T>(items: readonly T[], keyOf: (item: T) => string): T[] {
  const byKey = new Map(items.map((each) => [keyOf(each), each]));
  return [...byKey].sort(([a], [b]) => (a < b ? -1 : 1)).map(([, each]) => each);
}
