/** Warns about znode ACLs that other protocols can bypass. */
import type { MemberView } from '../member-views.js';
import { counted } from '../table.js';
import { type Finding, finding } from './findings.js';

export const aclBypassAdvice =
  'run "quorate auth enable", or give ZooKeeper clients the dedicated port ("zookeeper" in each member\'s settings) and block their access to the client port';

export function aclBypassText(nodes: number): string {
  return `${counted(nodes, 'znode has an ACL', 'znodes have ACLs')} that anyone can bypass through the etcd API on the client port, because authentication is disabled`;
}

export function examineZnodes(members: readonly MemberView[]): Finding[] {
  const exposed = Math.max(0, ...members.map(({ status }) => status?.exposedZnodes ?? 0));
  return exposed > 0 ? [finding('acls', 'cluster', 'warning', aclBypassText(exposed), aclBypassAdvice)] : [];
}
