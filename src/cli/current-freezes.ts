/** Reads the freezes for `status` and `doctor`, which must work without a quorum and without permissions. */
import { QuorateError } from '../base/errors.js';
import { since } from '../base/levels.js';
import type { Freeze } from '../client/index.js';
import type { Servers } from '../terminal/call.js';
import { leaderOf, type MemberView, withConnection } from '../terminal/connect/member-views.js';

/** Returns the freezes that the caller may see, or undefined if they could not be read. */
export async function currentFreezes(
  servers: Servers,
  members: readonly MemberView[],
  timeoutMs: number,
): Promise<Freeze[] | undefined> {
  const responding = members.filter(({ status }) => status);
  const leader = leaderOf(members);
  const member = responding.find(({ name }) => name === leader) ?? responding[0];
  if (!member?.status) return undefined;
  if (member.status.level < since.freezes) return [];
  try {
    return await withConnection({ ...servers, endpoints: [member.address] }, ({ config }) =>
      config.policies.freezes({ consistency: 'serializable', timeoutMs }),
    );
  } catch (error) {
    if (error instanceof QuorateError) return undefined;
    throw error;
  }
}
