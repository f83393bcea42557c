/** The state of the cluster as the CLI sees it, from the status of each member. */

import type { AlarmFacts, ClusterFacts } from '../../base/conditions/cluster.js';
import type { MemberFacts } from '../../base/conditions/members.js';
import { localAlarmKinds } from '../../replica/monitor/alarms.js';
import { inOrder, leaderOf, type MemberView, quorumWitness } from '../../terminal/connect/member-views.js';

export function clusterFacts(members: readonly MemberView[]): ClusterFacts {
  const statuses = members.flatMap(({ status }) => status ?? []);
  // Use the smallest reported quota, because a recently started member may not know every member's quota yet.
  const [tightest] = statuses.filter(({ quotaBytes }) => quotaBytes > 0).sort((a, b) => a.quotaBytes - b.quotaBytes);
  const isProven = quorumWitness(members) !== undefined;
  return {
    hasQuorum: leaderOf(members) !== undefined || isProven,
    level: Math.max(0, ...statuses.map(({ level }) => level)),
    quotaBytes: tightest?.quotaBytes,
    quotaMember: tightest?.quotaMember,
    drill: statuses.some(({ drill }) => drill),
    exposedZnodes: Math.max(0, ...statuses.map(({ exposedZnodes }) => exposedZnodes)),
    alarms: alarmsOf(members),
    members: inOrder(members.filter(({ hasAlias }) => !hasAlias)).map((view) => memberFacts(view, isProven)),
  };
}

/** @param isProven true if the cluster has a quorum although no majority responds, so that silence here means little */
function memberFacts(
  { name, address, status, denial, steppedAside, diskStalled, isForeign }: MemberView,
  isProven: boolean,
): MemberFacts {
  const state = status || steppedAside ? 'upToDate' : denial || isForeign || isProven ? 'unknown' : 'silent';
  return { name: name ?? address, state, report: { ...status, steppedAside, diskStalled } };
}

/**
 * Returns the leader's alarms, which are the most current, plus local alarms and stalls, which the leader may not
 * know. Without a leader, returns all alarms.
 */
export function alarmsOf(members: readonly MemberView[]): AlarmFacts[] {
  const statuses = members.flatMap(({ status }) => status ?? []);
  const leader = statuses.find(({ role }) => role === 'LEADER');
  const alarms = new Map<string, AlarmFacts>();
  for (const status of statuses)
    for (const { kind, member, sinceMs, message } of status.alarms)
      if (!leader || status === leader || localAlarmKinds.has(kind) || kind === 'diskstall')
        alarms.set(`${kind} ${member}`, { kind, member, sinceMs, message });
  return [...alarms.values()];
}
