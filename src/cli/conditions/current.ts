/** Reads the conditions for `status` and `doctor`, which must work without a quorum and with few permissions. */
import type { ClusterCondition } from '../../base/conditions/condition.js';
import { bySeverity, findConditions, sourceOf } from '../../base/conditions/table.js';
import { QuorateError } from '../../base/errors.js';
import { describeInstant, utcText } from '../../base/text/instant.js';
import type { Servers } from '../../terminal/call.js';
import { leaderOf, type MemberView, withConnection } from '../../terminal/connect/member-views.js';
import { clusterFacts } from './cluster-facts.js';

export interface CurrentConditions {
  readonly conditions: readonly ClusterCondition[];
  /** Why the list may be incomplete. */
  readonly failure?: string | undefined;
  /** False if no member has listed its conditions. */
  readonly wasRead: boolean;
}

export async function currentConditions(
  servers: Servers,
  members: readonly MemberView[],
  timeoutMs: number,
): Promise<CurrentConditions> {
  const listed = await listedByMember(servers, members, timeoutMs);
  // The CLI may reach members that the queried one does not. Its requests are too far apart to measure a lag, though.
  const others = listed.conditions.filter((each) => sourceOf(each) !== 'cluster' || each.kind === 'member-behind');
  const observed = findConditions({ cluster: clusterFacts(members) }, Date.now());
  return { ...listed, conditions: bySeverity([...observed, ...others]) };
}

async function listedByMember(
  servers: Servers,
  members: readonly MemberView[],
  timeoutMs: number,
): Promise<CurrentConditions> {
  const leader = leaderOf(members);
  const responding = members.filter(({ status }) => status);
  const member =
    responding.find(({ name }) => name === leader) ??
    responding.find(({ status }) => status?.appliedIndex) ??
    responding[0];
  if (!member) return { conditions: [], wasRead: false };
  const only = { ...servers, endpoints: [member.address], timeoutMs };
  try {
    return { conditions: await withConnection(only, (client) => client.cluster.conditions()), wasRead: true };
  } catch (error) {
    if (!(error instanceof QuorateError)) throw error;
    return { conditions: [], failure: error.message, wasRead: false };
  }
}

/** Returns the message, with its time also in the local zone and relative to now. */
export function localMessage({ message, sinceMs, untilMs }: ClusterCondition): string {
  const atMs = untilMs ?? sinceMs;
  return atMs === undefined ? message : message.replace(utcText(atMs), describeInstant(atMs, Date.now()));
}
