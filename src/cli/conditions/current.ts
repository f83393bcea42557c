/** Reads the conditions for `status` and `doctor`, which must work without a quorum and with few permissions. */
import type { ClusterCondition } from '../../base/conditions/condition.js';
import { bySeverity, findConditions, sourceOf } from '../../base/conditions/table.js';
import { QuorateError } from '../../base/errors.js';
import { since } from '../../base/levels.js';
import { describeInstant, utcText } from '../../base/text/instant.js';
import type { Servers } from '../../terminal/call.js';
import { leaderOf, type MemberView, quorumWitness, withConnection } from '../../terminal/connect/member-views.js';
import { clusterFacts } from './cluster-facts.js';
import { factsOfOlderMember } from './older-members.js';

export interface CurrentConditions {
  readonly conditions: readonly ClusterCondition[];
  /** Why the list may be incomplete. */
  readonly failure?: string | undefined;
  /** False if not even the freezes could be read. */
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
  const listing = responding.filter(({ status }) => (status?.knownLevel ?? 0) >= since.conditions);
  const candidates = listing.length > 0 ? listing : responding;
  const member =
    candidates.find(({ name }) => name === leader) ??
    candidates.find(({ status }) => status?.appliedIndex) ??
    candidates[0];
  if (!member?.status) return { conditions: [], wasRead: false };
  const state = { level: member.status.level, hasQuorum: leader !== undefined || quorumWitness(members) !== undefined };
  const only = { ...servers, endpoints: [member.address], timeoutMs };
  try {
    return await withConnection(only, async (client, connection) => {
      if (listing.length > 0) return { conditions: await client.cluster.conditions(), wasRead: true };
      const { facts, failure } = await factsOfOlderMember({ client, connection }, state);
      return { conditions: findConditions(facts, Date.now()), failure, wasRead: facts.freezes !== undefined };
    });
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
