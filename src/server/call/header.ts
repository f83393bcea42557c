import type { Revision } from '../../base/ids.js';
import type { ResponseHeaderIn } from '../../wire/proto/gen/quorate.js';
import type { Member } from './access.js';

/** Who answered, and the revision of the key space that the answer reflects. */
export function headerOf(replica: Member, revision: Revision): ResponseHeaderIn {
  return {
    clusterId: replica.clusterId,
    memberId: replica.memberId,
    term: replica.term,
    revision,
    membersHash: replica.membersHash,
  };
}
