/** Collects the facts from a member that cannot list conditions itself. */
import type { Facts } from '../../base/conditions/table.js';
import { isDenial, QuorateError } from '../../base/errors.js';
import { since } from '../../base/levels.js';
import type { MemberStatus, QuorateClient } from '../../client/index.js';

export async function factsOfOlderMembers(
  client: QuorateClient,
  { level }: MemberStatus,
  hasQuorum: boolean,
  timeoutMs: number,
): Promise<Partial<Facts>> {
  return { tokens: hasQuorum && level >= since.tokenExpiry ? await unlessDenied(tokens(client, timeoutMs)) : [] };
}

/** A token may not list tokens unless it has `admin`, but it can see itself. */
async function tokens({ auth }: QuorateClient, timeoutMs: number): Promise<Facts['tokens']> {
  const { enabled, token } = await auth.whoAmI({ timeoutMs });
  const all = enabled && token && !token.permissions.includes('admin') ? [token] : await auth.tokens({ timeoutMs });
  return all
    .filter(({ expiring }) => expiring)
    .map(({ user, name, expiresAt }) => ({ user, name, expiresAtMs: expiresAt.getTime() }));
}

function unlessDenied<T>(facts: Promise<readonly T[]>): Promise<readonly T[]> {
  return facts.catch((error: unknown) => {
    if (error instanceof QuorateError && isDenial(error.reason)) return [];
    throw error;
  });
}
