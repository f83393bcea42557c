/** Conditions of the cluster as a whole. */
import { groupBy } from '../collections/group-by.js';
import { MIN_LEVEL } from '../levels.js';
import { limits } from '../limits.js';
import { utcText } from '../text/instant.js';
import { noQuorumRemedy } from '../text/lost-quorum.js';
import { formatSize } from '../text/size.js';
import type { Occurrence } from './condition.js';
import { type MemberFacts, type MemberReportFacts, quotaWarning } from './members.js';
import { counted, namesText } from './text.js';

/** The HTTP API's `Cluster` has this shape. */
export interface ClusterFacts {
  readonly hasQuorum: boolean;
  readonly level: number;
  readonly quotaBytes?: number | undefined;
  readonly quotaMember?: string | undefined;
  readonly drill?: boolean | undefined;
  readonly exposedZnodes?: number | undefined;
  readonly alarms: readonly AlarmFacts[];
  readonly members: readonly MemberFacts[];
}

export interface AlarmFacts {
  readonly kind: string;
  readonly member: string;
  readonly sinceMs: number;
  readonly message: string;
}

export function noQuorum({ hasQuorum }: ClusterFacts): Occurrence[] {
  if (hasQuorum) return [];
  return [
    {
      subject: 'cluster',
      title: 'The cluster has no quorum',
      message: 'the cluster has no quorum: writes fail, and reads may be stale',
      remedy: noQuorumRemedy,
    },
  ];
}

/** Alarms with the same message are one problem. In a history alarm, each member puts its own figures in parentheses. */
function problemOf({ kind, message }: AlarmFacts): string {
  return `${kind} ${kind === 'history' ? message.replace(/\([^()]*\)/g, '') : message}`;
}

/** The message includes the remedy. */
export function alarms(facts: Pick<ClusterFacts, 'alarms'>): Occurrence[] {
  return [...groupBy(facts.alarms, problemOf).values()].flatMap((same) => {
    const affected = same.map(({ member }) => member);
    return same.slice(0, 1).map(({ kind, message }) => ({
      subject: `${kind} ${affected.join()}`,
      title: `Alarm “${kind}” on ${namesText(affected)}`,
      message,
      remedy: '',
      reason: kind,
      affected,
      sinceMs: Math.min(...same.map(({ sinceMs }) => sinceMs)),
    }));
  });
}

function reportsOf({ members }: ClusterFacts): (MemberReportFacts & { readonly name: string })[] {
  return members.flatMap(({ name, state, report }) => (report && state !== 'silent' ? { ...report, name } : []));
}

/** A full quota has an alarm instead. */
export function memoryQuota(cluster: ClusterFacts): Occurrence[] {
  const { quotaBytes, quotaMember } = cluster;
  const dataBytes = Math.max(0, ...reportsOf(cluster).map((each) => each.dataBytes ?? 0));
  const isFull = cluster.alarms.some(({ kind }) => kind === 'nospace');
  if (!quotaBytes || dataBytes < quotaWarning * quotaBytes || isFull) return [];
  const percent = Math.floor((100 * dataBytes) / quotaBytes);
  const share = `${percent}% of the memory quota${quotaMember ? ` of ${quotaMember}` : ''} (${formatSize(quotaBytes)})`;
  return [
    {
      subject: 'cluster',
      title: `Data size is at ${percent}% of the memory quota`,
      message:
        percent < 100
          ? `data size is at ${share}, and at 100% new data is rejected`
          : `large records bring the data size to ${share}, so more of them may be rejected, but other writes are accepted`,
      remedy: 'delete data and run "quorate cluster compact", or raise "quota"',
    },
  ];
}

export function unfinishedUpgrade(cluster: ClusterFacts): Occurrence[] {
  const reports = reportsOf(cluster);
  const highest = Math.max(0, ...reports.map(({ knownLevel = 0 }) => knownLevel));
  // A member without data does not know the cluster's level.
  if (highest <= cluster.level || reports.every(({ appliedIndex }) => !appliedIndex)) return [];
  // The level cannot rise while a member belongs to another cluster, and the alarm says so.
  if (cluster.alarms.some(({ kind }) => kind === 'history')) return [];
  const supporting = reports.filter(({ knownLevel }) => knownLevel === highest).map(({ name }) => name);
  const support = `${namesText(supporting)} ${supporting.length === 1 ? 'supports' : 'support'} level ${highest}`;
  const raise =
    cluster.level < MIN_LEVEL
      ? `run "quorate cluster upgrade". A member of this version serves no requests below level ${MIN_LEVEL}`
      : 'run "quorate cluster upgrade" to raise it, or it is raised automatically one day after the last member was upgraded. Until then you can downgrade';
  return [
    {
      subject: 'cluster',
      title: 'An upgrade is unfinished',
      message: `an upgrade is unfinished: the cluster is at feature level ${cluster.level}, and ${support}`,
      remedy:
        cluster.level >= MIN_LEVEL && supporting.length < cluster.members.length
          ? 'upgrade the other members, then run "quorate cluster upgrade"'
          : raise,
    },
  ];
}

export function authDisabled(cluster: ClusterFacts): Occurrence[] {
  const affected = reportsOf(cluster).flatMap(({ name, unprotected }) => (unprotected ? name : []));
  if (affected.length === 0) return [];
  return [
    {
      subject: 'cluster',
      title: 'Authentication is disabled',
      message: `authentication is disabled, and other hosts can reach ${namesText(affected)}: anyone who can connect has full access`,
      remedy:
        'list the clients that need credentials with "quorate auth enable --dry-run", then run "quorate auth enable". To stay open, add "auth: off" to the settings, and restart the members',
      affected,
    },
  ];
}

export const aclBypassAdvice =
  'run "quorate auth enable", or give ZooKeeper clients the dedicated port ("zookeeper" in each member\'s settings) and block their access to the client port';

export function aclBypassText(nodes: number): string {
  return `${counted(nodes, 'znode has an ACL', 'znodes have ACLs')} that anyone can bypass through the etcd API on the client port, because authentication is disabled`;
}

export function exposedZnodes({ exposedZnodes: nodes }: ClusterFacts): Occurrence[] {
  const title = 'Znode ACLs can be bypassed';
  return nodes ? [{ subject: 'cluster', title, message: aclBypassText(nodes), remedy: aclBypassAdvice }] : [];
}

export function drillCopy({ drill }: ClusterFacts): Occurrence[] {
  if (!drill) return [];
  return [
    {
      subject: 'cluster',
      title: 'This cluster is a drill copy',
      message:
        'this cluster is a drill copy: it delivers no webhooks, runs no health checks and connects to nothing outside',
      remedy: 'to use the backup in production, restore it without --drill',
    },
  ];
}

export function renewalAdvice(owner: 'member' | 'ca', member: string): string {
  return owner === 'ca'
    ? 'replace it with "quorate certs rotate-ca"'
    : `renew it with "quorate certs member ${member} ADDRESS", or "quorate invite" if it was invited`;
}

/** The members usually share their CA, which is then one condition. */
export function memberCertificates(cluster: ClusterFacts, nowMs: number): Occurrence[] {
  const reports = reportsOf(cluster);
  const expiring = (what: string, subject: string, endMs: number | undefined, remedy: string): Occurrence[] => {
    if (!endMs || endMs - nowMs >= limits.certificateWarningMs) return [];
    const hasExpired = endMs <= nowMs;
    const title = `The ${what} ${hasExpired ? 'has expired' : 'expires soon'}`;
    const message = `the ${what} ${hasExpired ? 'expired' : 'expires'} ${utcText(endMs)}`;
    return [{ subject, title, message, remedy, untilMs: endMs, severity: hasExpired ? 'fault' : 'warning' }];
  };
  return [
    ...reports.flatMap(({ name, certificateEndMs }) =>
      expiring(`certificate of ${name}`, name, certificateEndMs, renewalAdvice('member', name)),
    ),
    ...[...groupBy(reports, ({ caEndMs }) => String(caEndMs)).values()].flatMap((same) => {
      const what = `CA of ${namesText(same.map(({ name }) => name))}`;
      return expiring(what, what, same[0]?.caEndMs, renewalAdvice('ca', ''));
    }),
  ];
}
