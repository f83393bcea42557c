/** Creates the Raft core from the stored state and the settings. */

import { Raft } from '../core/raft/raft.js';
import type { HardState } from '../core/raft/types.js';
import { replicaBounds } from './bounds.js';
import { notingCodec } from './codec/membership-note.js';
import type { ReplicaOptions } from './options.js';

/** @param hardState the stored hard state, or one that marks this member as recovering */
export function createRaft(
  { identity, members, bootstraps, stored, ...options }: ReplicaOptions,
  hardState: HardState,
): Raft {
  const voters = bootstraps === false ? [] : members.map(({ id }) => id).sort((a, b) => a - b);
  const bootstrap = { voters, outgoing: [], learners: [] };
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
      membershipCodec: notingCodec(() => options.scheduler.wall()),
    },
    {
      hardState,
      start: stored.start,
      applied: stored.machine?.appliedIndex ?? stored.start.index,
      membership: membership.voters.length > 0 ? membership : bootstrap,
      laterMemberships: stored.laterMemberships,
      lastIndex: stored.lastIndex,
      lastTerm: stored.lastTerm,
      tail: stored.tail,
    },
  );
}
