/** Mutants of quorums and membership changes. */
import type { Mutant } from './mutant.js';

export const membershipBugs: readonly Mutant[] = [
  {
    name: 'removed-member-disturbs',
    plants: 'Members grant votes and pre-votes although they hear from a leader.',
    why: 'Dissertation §4.2.3: a member with a live leader ignores vote requests. Otherwise a member that is unaware of its removal deposes one leader after another.',
    edits: [
      {
        file: 'src/core/raft/raft.ts',
        find: 'if (!message.transfer && raft.hasLiveLeader) return false;',
        replace: '',
      },
      { file: 'src/core/raft/voting.ts', find: '    !raft.hasLiveLeader &&\n', replace: '' },
    ],
    seeds: 50,
    expect: ['stickiness'],
  },
  {
    name: 'learner-elects',
    plants: 'Learners are asked for votes, and their votes count.',
    why: 'Dissertation §4.2.1: a learner has no vote. Here its vote counts like that of a voter.',
    edits: [
      {
        file: 'src/core/raft/candidate.ts',
        find: '  const { voters, outgoing } = raft.membership;\n  const result = tally(voters, outgoing, raft.votes);\n',
        replace:
          '  const { voters, outgoing, learners } = raft.membership;\n  const result = tally([...voters, ...learners], outgoing, raft.votes);\n',
      },
      {
        file: 'src/core/raft/candidate.ts',
        find: '  for (const to of allVoters(raft.membership)) sendVoteRequest(raft, to);\n',
        replace:
          '  for (const to of [...allVoters(raft.membership), ...raft.membership.learners]) sendVoteRequest(raft, to);\n',
      },
      {
        file: 'src/core/raft/candidate.ts',
        find: '  for (const to of allVoters(raft.membership)) sendPreVoteRequest(raft, to);\n',
        replace:
          '  for (const to of [...allVoters(raft.membership), ...raft.membership.learners]) sendPreVoteRequest(raft, to);\n',
      },
    ],
    seeds: 100,
  },
  {
    name: 'learner-commits',
    plants: 'Entries stored on learners count toward a commit.',
    why: 'Dissertation §4.2.1: learners are not part of the commit quorum.',
    edits: [
      {
        file: 'src/core/raft/replication.ts',
        find: 'reachedByQuorum(voters, outgoing, ',
        replace: 'reachedByQuorum([...voters, ...raft.membership.learners], outgoing, ',
      },
    ],
    seeds: 50,
  },
  {
    name: 'two-changes-in-flight',
    plants: 'A leader starts a membership change before the previous one is committed.',
    why: 'Dissertation §4.1 and its 2015 correction: with overlapping changes, two majorities may not intersect.',
    edits: [
      {
        file: 'src/core/raft/change.ts',
        find: 'return memberships.index > commit || membership.outgoing.length > 0 ||',
        replace: 'return membership.outgoing.length > 0 ||',
      },
    ],
    seeds: 100,
    expect: ['membership'],
  },
  {
    name: 'change-before-commit-of-term',
    plants: 'A new leader changes the membership before it has committed an entry of its term.',
    why: 'The bug in the dissertation’s single-server change (raft-dev, July 2015): a new leader must first commit an entry of its term.',
    edits: [
      {
        file: 'src/core/raft/change.ts',
        find: ' || raft.log.termAt(commit) !== raft.term;',
        replace: ';',
      },
    ],
    seeds: 100,
    expect: ['membership'],
  },
  {
    name: 'joint-needs-new-majority-only',
    plants: 'During a joint change a majority of the new voters decides alone.',
    why: 'Dissertation §4.3: in a joint configuration, elections and commits also need a majority of the old voters.',
    edits: [
      {
        file: 'src/core/raft/quorum.ts',
        find: '  return outgoing.length === 0 ? one : Math.min(one, reachedByMajority(outgoing, reached));\n',
        replace: '  return one;\n',
      },
      {
        file: 'src/core/raft/quorum.ts',
        find: '  if (outgoing.length === 0) return one;\n',
        replace: '  return one;\n',
      },
    ],
    seeds: 50,
    expect: ['quorums'],
  },
  {
    name: 'joint-needs-old-majority-only',
    plants: 'During a joint change a majority of the old voters decides alone.',
    why: 'Dissertation §4.3: in a joint configuration, elections and commits also need a majority of the new voters.',
    edits: [
      {
        file: 'src/core/raft/quorum.ts',
        find: '  const one = reachedByMajority(voters, reached);\n',
        replace: '  const one = reachedByMajority(outgoing.length === 0 ? voters : outgoing, reached);\n',
      },
      {
        file: 'src/core/raft/quorum.ts',
        find: '  const one = tallyMajority(voters, votes);\n',
        replace: '  const one = tallyMajority(outgoing.length === 0 ? voters : outgoing, votes);\n',
      },
    ],
    seeds: 50,
    expect: ['quorums'],
  },
  {
    name: 'half-of-even-is-majority',
    plants: 'Two of four voters, and one of two, count as a majority.',
    why: 'Raft §5.2: a majority is three of four, or two of two. Rounding half up is correct only for odd sizes, which most clusters have.',
    edits: [{ file: 'src/core/raft/quorum.ts', find: 'return (size >> 1) + 1;', replace: 'return (size + 1) >> 1;' }],
    seeds: 50,
    expect: ['quorums', 'authority'],
  },
  {
    name: 'single-member-never-commits',
    plants: 'A leader does not advance its commit index when its own write completes.',
    why: 'Raft §5.3: a single member is its own majority. Here the commit index advances only on follower responses, and there are none.',
    edits: [
      {
        file: 'src/core/raft/raft.ts',
        find: "    if (raft.role === 'leader') advanceCommit(raft);\n    else if",
        replace: "    if (raft.role === 'leader') raft.statusChanged = true;\n    else if",
      },
    ],
    seeds: 50,
    expect: ['liveness'],
  },
  {
    name: 'membership-counts-once-committed',
    plants: 'A new membership takes effect when it is committed instead of when it is appended.',
    why: 'Dissertation §4.1: otherwise the old majority alone decides on the change, and the old and new majorities may not intersect.',
    edits: [
      {
        file: 'src/core/raft/membership-log.ts',
        find: '    return this.newest.membership;\n',
        replace: '    return (this.configs[0] as ConfigEntry).membership;\n',
      },
    ],
    seeds: 50,
  },
  {
    name: 'membership-stays-after-truncation',
    plants: 'A membership stays in effect after its log entry is overwritten.',
    why: 'Dissertation §4.1: when the entry is overwritten, the previous membership must be restored.',
    edits: [
      {
        file: 'src/core/raft/follower.ts',
        find: '      if (raft.memberships.truncateFrom(first.index)) raft.statusChanged = true;\n',
        replace: '',
      },
    ],
    seeds: 200,
    expect: ['membership', 'assertion', 'invariants'],
  },
  {
    name: 'promoted-before-caught-up',
    plants: 'Learners become voters before they have caught up.',
    why: 'Dissertation §4.2.1: a voter that has not caught up can stall the cluster until it does.',
    edits: [
      {
        file: 'src/core/raft/change.ts',
        find: '({ id, promote }) => promote && membership.learners.includes(id) && isCaughtUp(raft, id),',
        replace: '({ id, promote }) => promote && membership.learners.includes(id),',
      },
    ],
    seeds: 50,
    expect: ['membership', 'liveness'],
  },
  {
    name: 'slow-round-counts-as-caught-up',
    plants: 'A learner counts as caught up after its first round, however long that took.',
    why: 'Dissertation §4.2.1: only a round that is shorter than an election timeout shows that little is left to send.',
    edits: [
      {
        file: 'src/core/raft/progress.ts',
        find: 'const late = now - this.roundBegan >= limit;',
        replace: 'const late = false;',
      },
    ],
    seeds: 160,
    expect: ['membership'],
  },
  {
    name: 'leader-outlives-its-removal',
    plants: 'A leader does not step down after its removal is committed.',
    why: 'Dissertation §4.2.2: a leader that is not in the committed membership steps down.',
    edits: [
      {
        file: 'src/core/raft/change.ts',
        find: '  else if (!isVoter(raft.membership, raft.id)) stepDown(raft);\n',
        replace: '',
      },
    ],
    seeds: 100,
    with: ['membership'],
    expect: ['membership', 'invariants'],
  },
  {
    name: 'identity-used-again',
    plants: 'A member that is added under the name of a removed one gets the same ID.',
    why: 'Dissertation §4.2 and etcd: IDs are never reused, because the old member may have made promises that the new one does not know. Here the ID is derived from the name alone.',
    edits: [
      {
        file: 'src/replica/membership/change-request.ts',
        find: "position}`, 'utf8')",
        replace: "position.length}`, 'utf8')",
      },
    ],
    seeds: 200,
    with: ['membership'],
  },
  {
    name: 'removed-forgotten',
    plants: 'The cluster remembers only the members that the last change removed.',
    why: 'A removed member learns of its removal when it connects. If the cluster has forgotten it, it keeps running as if partitioned.',
    edits: [
      {
        file: 'src/core/raft/membership.ts',
        find: 'const removed = [...(before.removed ?? []), ...gone];',
        replace: 'const removed = [...gone];',
      },
    ],
    seeds: 50,
    expect: ['membership'],
  },
  {
    name: 'founders-left-out',
    plants: 'A change made before the initial members are in the log drops them from the membership.',
    why: 'A past bug: adding a member before the first leader had logged the initial members left them out.',
    edits: [
      {
        file: 'src/replica/membership/change-request.ts',
        find: '  if (membership.records === undefined)\n',
        replace: '  if (membership.records === undefined && lastIndex < 0)\n',
      },
    ],
    seeds: 0,
    unit: {
      test: 'test/replica/membership/change-request.test.ts',
      because: 'its logs all have the initial members in the first entry, unlike those of earlier versions',
    },
  },
  {
    name: 'unknown-leader-refused',
    plants: 'A member rejects connections from a leader that it does not know.',
    why: 'A past bug: a member that was down while others joined rejected the new leader. The edit is in the in-memory transport, which the simulator uses.',
    edits: [
      {
        file: 'test/support/memory-transport.ts',
        find: 'return other.peers.has(this.self) || (this.options.peerStatus().bootstrapped && !other.removed.has(this.self));',
        replace: 'return other.peers.has(this.self);',
      },
    ],
    seeds: 0,
    unit: {
      test: 'test/replica/transport/memory.test.ts',
      because: 'no member is down at that moment in hundreds of seeds',
    },
  },
];
