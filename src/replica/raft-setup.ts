/** Creates the Raft core from the stored state and the settings. */

import { Raft } from '../core/raft/raft.js';
import { replicaBounds } from './bounds.js';
import { codecWithNotes } from './codec/membership-note.js';
import { initialRecords } from './membership/members.js';
import type { ReplicaOptions } from './options.js';

export function createRaft({ identity, members, bootstraps, stored, ...options }: ReplicaOptions): Raft {
  const records = bootstraps === false ? [] : initialRecords(members);
  const initial = { voters: records.map(({ id }) => id), outgoing: [], learners: [] };
  const membership = stored.machine?.membership ?? stored.start.membership;
  const { appendBytes, inflightAppends, inflightBytes, logTailBytes } = options.bounds ?? replicaBounds;
  return new Raft(
    {
      id: identity.memberId,
      electionTicks: options.electionTicks,
      heartbeatTicks: options.heartbeatTicks,
      random: options.random,
      appendBytes,
      inflightAppends,
      inflightBytes,
      logTailBytes,
      membershipCodec: codecWithNotes(() => options.scheduler.wall()),
      bootstrap: { records, isAllowed: () => options.transport.mayBootstrap?.() ?? true },
    },
    {
      hardState: stored.hardState,
      start: stored.start,
      applied: stored.machine?.appliedIndex ?? stored.start.index,
      membership: membership.voters.length > 0 ? membership : initial,
      laterMemberships: stored.laterMemberships,
      lastIndex: stored.lastIndex,
      lastTerm: stored.lastTerm,
      tail: stored.tail,
    },
  );
}
