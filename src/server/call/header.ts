import type { Revision } from '../../base/ids.js';
import type { ResponseHeaderIn } from '../../wire/proto/gen/quorate.js';
import type { Member } from './access.js';

/** Builds the response header: the responding member, and the revision that the response reflects. */
export function headerOf(replica: Member, revision: Revision): ResponseHeaderIn {
  return {
    clusterId: replica.clusterId,
    memberId: replica.memberId,
    term: replica.term,
    revision,
    membersHash: replica.membersHash,
    rebalance: replica.hasExcessClients,
    timelineId: replica.eraId,
    staleMs: replica.recency.staleMs || undefined,
  };
}
