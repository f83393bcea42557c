import type { Revision } from '../../base/ids.js';
import type { Member } from '../../server/call/access.js';
import type { ResponseHeaderIn } from '../../wire/proto/gen/etcd.js';

/** Builds etcd's response header, which identifies the responding member and the current revision. */
export function etcdHeader(replica: Member, revision: Revision): ResponseHeaderIn {
  return {
    cluster_id: replica.clusterId,
    member_id: replica.memberId,
    revision,
    raft_term: replica.term,
  };
}
