/** Reads the conditions for `status` and `doctor`, which must work without a quorum and with few permissions. */
import type { ClusterCondition } from '../../base/conditions/condition.js';
import { findConditions } from '../../base/conditions/table.js';
import { QuorateError } from '../../base/errors.js';
import { since } from '../../base/levels.js';
import type { Servers } from '../../terminal/call.js';
import { leaderOf, type MemberView, withConnection } from '../../terminal/connect/member-views.js';
import { factsOfOlderMembers } from './older-members.js';

export interface CurrentConditions {
  readonly conditions: readonly ClusterCondition[];
  /** Why the list may be incomplete. */
  readonly failure?: string | undefined;
}

export async function currentConditions(
  servers: Servers,
  members: readonly MemberView[],
  timeoutMs: number,
): Promise<CurrentConditions> {
  const leader = leaderOf(members);
  const responding = members.filter(({ status }) => status);
  const listing = responding.filter(({ status }) => (status?.knownLevel ?? 0) >= since.expiredCredentials);
  const candidates = listing.length > 0 ? listing : responding;
  const member = candidates.find(({ name }) => name === leader) ?? candidates[0];
  const { status } = member ?? {};
  if (!member || !status) return { conditions: [] };
  try {
    const conditions = await withConnection({ ...servers, endpoints: [member.address] }, async (client) =>
      listing.length > 0
        ? client.cluster.conditions({ timeoutMs })
        : findConditions(await factsOfOlderMembers(client, status, leader !== undefined, timeoutMs), Date.now()),
    );
    return { conditions };
  } catch (error) {
    if (!(error instanceof QuorateError)) throw error;
    return { conditions: [], failure: error.message };
  }
}
