/** What `quorate doctor` prints about replicas in memory. */
import { findConditions } from '../../../src/base/conditions/table.js';
import { packageVersion } from '../../../src/base/package.js';
import { clusterFacts } from '../../../src/cli/conditions/cluster-facts.js';
import { examineCluster } from '../../../src/cli/doctor/cluster.js';
import { examineConditions } from '../../../src/cli/doctor/conditions.js';
import { localAlarms, memberName } from '../../../src/server/peer-query/local-status.js';
import type { MemberView } from '../../../src/terminal/connect/member-views.js';
import { StatusResponse } from '../../../src/wire/proto/gen/quorate.js';
import type { MemoryCluster, TestMember } from '../harness.js';

function viewOf({ name, replica, id, clockAheadMs, disk }: TestMember): MemberView {
  if (!replica) return { name, address: name, status: undefined, failure: 'connection refused' };
  const { role, leader, ...status } = replica.status();
  return {
    name,
    address: name,
    learner: replica.members.find((member) => member.id === id)?.learner,
    clockOffsetMs: clockAheadMs || undefined,
    status: {
      ...StatusResponse.decode(Buffer.alloc(0)),
      ...status,
      name,
      role: role === 'leader' ? 'LEADER' : 'FOLLOWER',
      leaderId: leader ?? 0,
      leaderName: memberName(replica, leader),
      clusterId: replica.clusterId,
      memberId: id,
      revision: replica.machine.revision,
      cpu: null,
      serverVersion: packageVersion(),
      diskFreeBytes: disk.freeBytes ?? 0,
      alarms: localAlarms(replica).map((alarm) => ({ ...alarm, memberId: 0 })),
    },
  };
}

/** Returns the warnings and failures. */
export function diagnose(cluster: MemoryCluster): string[] {
  const views = cluster.members.map(viewOf);
  const conditions = findConditions({ cluster: clusterFacts(views) }, 0);
  return [...examineCluster(views), ...examineConditions({ conditions, wasRead: true })]
    .filter(({ state }) => state !== 'ok')
    .map(({ of, found, advice }) => `${of}: ${found}: ${advice}`);
}
