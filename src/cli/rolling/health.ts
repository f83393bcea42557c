/** Decides whether the cluster is healthy enough to take a member down. */
import { MIN_LEVEL } from '../../base/levels.js';
import type { MemberStatus } from '../../client/index.js';
import { hasStalledDisk, type MemberView } from '../../terminal/connect/member-views.js';

export interface Health {
  readonly views: readonly MemberView[];
  readonly leader: MemberStatus | undefined;
  /** The names of the members whose disks are not completing writes. */
  readonly stalled: readonly string[];
  /** One description per problem. Empty if the cluster is healthy. */
  readonly problems: readonly string[];
}

/**
 * The cluster is healthy if all members respond, follow one leader and have applied the entries it had committed.
 * Followers always lag under load, so they are compared with the commit index from the previous poll.
 */
export function healthOf(views: readonly MemberView[], earlier?: Health): Health {
  const [leader] = views
    .flatMap(({ status }) => (status?.role === 'LEADER' ? status : []))
    .sort((a, b) => b.term - a.term);
  const committed = (earlier?.leader ?? leader)?.commitIndex ?? 0;
  const stalled = views.flatMap(({ name }) => (name !== undefined && hasStalledDisk(name, views) ? name : []));
  const problems = views.flatMap(({ name, address, status, steppedAside, isForeign }) => {
    if (name !== undefined && stalled.includes(name)) return `${name} has a stalled disk`;
    if (steppedAside) return `${name} has stepped aside`;
    if (!status && isForeign) return `${name}'s address ${address} leads to another cluster from here`;
    const problem = status ? problemOf(status, leader, committed) : 'does not respond';
    return problem === undefined ? [] : `${name ?? address} ${problem}`;
  });
  if (!leader) problems.push('there is no leader');
  // A member that is upgraded now would respond, but serve no requests.
  else if (leader.level < MIN_LEVEL)
    problems.push(`the cluster is at feature level ${leader.level} (run "quorate cluster upgrade")`);
  return { views, leader, stalled, problems };
}

function problemOf(status: MemberStatus, leader: MemberStatus | undefined, committed: number): string | undefined {
  if (status.recovering) return 'is recovering from data loss';
  // With the other alarms a member still serves, and a restart may even clear them.
  const has = (alarm: string) =>
    status.alarms.some(({ kind, memberId }) => kind === alarm && memberId === status.memberId);
  if (has('corrupt')) return 'has a corruption alarm';
  // Two members that follow the same leader may be unable to elect the next one.
  if (has('link')) return 'cannot connect to another member';
  if (!leader) return undefined;
  if (status.leaderId !== leader.memberId || status.term !== leader.term) return `does not follow ${leader.name}`;
  return status.appliedIndex < committed ? 'is catching up' : undefined;
}
