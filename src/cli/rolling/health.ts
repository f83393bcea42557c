/** Whether a cluster can spare a member. */
import type { MemberStatus } from '../../client/index.js';
import type { MemberView } from '../member-views.js';

export interface Health {
  readonly views: readonly MemberView[];
  readonly leader: MemberStatus | undefined;
  /** A phrase for each; none: the cluster is healthy. */
  readonly problems: readonly string[];
}

/**
 * Healthy: the members answer, follow one leader, and have applied what it had committed. Under load nobody is ever level with the leader, so that is measured
 * against an earlier look.
 */
export function healthOf(views: readonly MemberView[], earlier?: Health): Health {
  const [leader] = views
    .flatMap(({ status }) => (status?.role === 'LEADER' ? status : []))
    .sort((a, b) => b.term - a.term);
  const committed = (earlier?.leader ?? leader)?.commitIndex ?? 0;
  const problems = views.flatMap(({ name, address, status }) => {
    const problem = status ? problemOf(status, leader, committed) : 'does not answer';
    return problem === undefined ? [] : `${name ?? address} ${problem}`;
  });
  return { views, leader, problems: leader ? problems : [...problems, 'there is no leader'] };
}

function problemOf(status: MemberStatus, leader: MemberStatus | undefined, committed: number): string | undefined {
  if (status.recovering) return 'is recovering from a loss of data';
  // Other alarms do not keep a member from standing in for another, and a restart may be their cure.
  if (status.alarms.some(({ kind, memberId }) => kind === 'corrupt' && memberId === status.memberId))
    return 'has the alarm corrupt';
  if (!leader) return undefined;
  if (status.leaderId !== leader.memberId || status.term !== leader.term) return `does not follow ${leader.name}`;
  return status.appliedIndex < committed ? 'is catching up' : undefined;
}
