/** Election mutants: votes, terms and leadership. */
import type { Mutant } from './mutant.js';

export const electionBugs: readonly Mutant[] = [
  {
    name: 'vote-sent-before-sync',
    plants: 'A member responds to a vote request before its vote is on disk.',
    why: 'Raft figure 2: the vote must be persisted before the response. Otherwise a crash lets a member vote twice in a term.',
    edits: [
      {
        file: 'src/core/raft/voting.ts',
        find: "raft.sendAfterPersist({ kind: 'voteReply'",
        replace: "raft.send({ kind: 'voteReply'",
      },
    ],
    seeds: 200,
  },
  {
    name: 'hard-state-never-synced',
    plants: 'Term and vote are written without a sync of their own.',
    why: 'Raft figure 2: currentTerm and votedFor are persistent state. Here, like the commit hint, they are only written along with other data.',
    edits: [
      {
        file: 'src/replica/persister.ts',
        find: '      if (!ready.hardStateOptional) next.syncHardState = true;\n',
        replace: '',
      },
    ],
    seeds: 200,
  },
  {
    name: 'vote-asked-before-sync',
    plants: 'A candidate asks for votes before its new term and its own vote are on disk.',
    why: 'Raft figure 2: a candidate must persist its term and vote first. Otherwise, after a crash, it could campaign in the same term with a different log.',
    edits: [
      {
        file: 'src/core/raft/candidate.ts',
        find: "raft.sendAfterPersist({ kind: 'voteRequest'",
        replace: "raft.send({ kind: 'voteRequest'",
      },
    ],
    seeds: 200,
  },
  {
    name: 'vote-for-shorter-log',
    plants: 'A member votes for a candidate whose log ends in the same term and is shorter than its own.',
    why: 'Raft §5.4.1: of two logs that end in the same term the longer one is more up to date.',
    edits: [
      {
        file: 'src/core/raft/log.ts',
        find: 'return lastTerm > own || (lastTerm === own && lastIndex >= this.last);',
        replace: 'return lastTerm >= own;',
      },
    ],
    seeds: 50,
  },
  {
    name: 'vote-for-longer-log-of-older-term',
    plants: 'A member votes for any candidate with a longer log, regardless of its last term.',
    why: 'Raft §5.4.1: the last term takes precedence over the length.',
    edits: [
      {
        file: 'src/core/raft/log.ts',
        find: 'return lastTerm > own || (lastTerm === own && lastIndex >= this.last);',
        replace: 'return lastIndex >= this.last;',
      },
    ],
    seeds: 60,
  },
  {
    name: 'vote-kept-across-terms',
    plants: 'A vote from the previous term still counts in the next one.',
    why: 'Raft §5.1: votedFor is per term. If it is kept, the member only ever votes for one candidate.',
    edits: [
      {
        file: 'src/core/raft/roles.ts',
        find: '    raft.term = term;\n    raft.votedFor = undefined;\n',
        replace: '    raft.term = term;\n',
      },
    ],
    seeds: 50,
  },
  {
    name: 'vote-forgotten-within-term',
    plants: 'A member that becomes a follower forgets its vote in the current term.',
    why: 'Raft §5.2: at most one vote per term. Clearing the vote on becoming a follower allows a second one.',
    edits: [
      {
        file: 'src/core/raft/roles.ts',
        find: '    raft.term = term;\n    raft.votedFor = undefined;\n  }\n',
        replace: '    raft.term = term;\n  }\n  raft.votedFor = undefined;\n',
      },
    ],
    seeds: 50,
  },
  {
    name: 'second-vote-granted',
    plants: 'A member votes for every candidate that asks, even within one term.',
    why: 'Raft §5.2: votes are first come, first served, and final.',
    edits: [
      {
        file: 'src/core/raft/voting.ts',
        find: '    message.term === raft.term &&\n    canVoteFor(raft, message.from) &&\n',
        replace: '    message.term === raft.term &&\n',
      },
    ],
    seeds: 100,
  },
  {
    name: 'old-leader-obeyed',
    plants: 'Messages from older terms are accepted as current.',
    why: 'Raft §5.1: a request with a stale term must be rejected.',
    edits: [
      {
        file: 'src/core/raft/raft.ts',
        find: 'if (message.term < raft.term && !',
        replace: 'if (message.term < 0 && !',
      },
    ],
    seeds: 50,
  },
  {
    name: 'pre-vote-bumps-term',
    plants: 'A pre-vote request raises the receiver’s term.',
    why: 'Dissertation §9.6: a pre-vote must not change the receiver’s state. Otherwise a member behind a one-way partition deposes every leader.',
    edits: [
      {
        file: 'src/core/raft/raft.ts',
        find: "    case 'preVoteRequest':\n      return true;\n",
        replace: "    case 'preVoteRequest':\n      break;\n",
      },
    ],
    seeds: 100,
  },
  {
    name: 'check-quorum-missing',
    plants: 'A leader that has lost contact with a majority does not step down.',
    why: 'Dissertation §6.2: a leader that can send but not receive would otherwise prevent elections forever.',
    edits: [
      { file: 'src/core/raft/leader.ts', find: 'if (!isQuorumActive(raft)) {', replace: 'if (!isQuorumActive) {' },
    ],
    seeds: 100,
  },
  {
    name: 'transfer-to-lagging-member',
    plants: 'Leadership is transferred to a member whose log is incomplete.',
    why: 'Dissertation §3.10: the target must have the leader’s entire log before it campaigns, or it cannot win and the cluster stalls.',
    edits: [
      {
        file: 'src/core/raft/transfer.ts',
        find: 'if (to === undefined || raft.progress.get(to)?.match !== raft.log.last) return;',
        replace: 'if (to === undefined) return;',
      },
    ],
    seeds: 100,
  },
  {
    name: 'majority-too-small',
    plants: 'One member of three counts as a majority.',
    why: 'Raft §5.2: a quorum is more than half. This is the rounding error that gives one of three.',
    edits: [
      {
        file: 'src/core/raft/quorum.ts',
        find: 'return (size >> 1) + 1;',
        replace: 'return Math.max(1, size >> 1);',
      },
    ],
    seeds: 20,
  },
  {
    name: 'wiped-voter-votes',
    plants: 'A member whose data directory was emptied votes as soon as it is connected.',
    why: 'Dissertation §11.2: a member that lost its disk may have cast votes and acknowledged entries, so it must catch up before it votes under its old ID.',
    edits: [
      {
        file: 'src/replica/consensus.ts',
        find: 'if (this.firstContact.onConnected(peer, provesCluster(status)) && !this.cachedStatus.recovering) {',
        replace: 'if (this.firstContact.onConnected(peer, provesCluster(status)) && false) {',
      },
    ],
    seeds: 300,
  },
  {
    name: 'early-pre-vote-needs-only-majority',
    plants: 'The pre-vote at startup, before any election timer has expired, succeeds with a majority.',
    why: 'Members that have just started have not heard from the live leader yet, so together they would depose it.',
    edits: [
      {
        file: 'src/core/raft/candidate.ts',
        find: '    else if (raft.isEarlyRound && !raft.hasAllVotes) return;\n',
        replace: '',
      },
    ],
    seeds: 0,
    unit: {
      test: 'test/core/raft/pre-vote.test.ts',
      because: 'a needless election after restarts breaks none of its invariants',
    },
  },
  {
    name: 'leader-gives-up-slow-disk',
    plants: 'A leader with a slow disk transfers leadership even if all other disks are as slow.',
    why: 'A past bug: the leader did not compare its disk with those of its followers.',
    edits: [
      {
        file: 'src/replica/monitor/slow-disk.ts',
        find: '    if (followerCommitTicks === undefined || raft.status().transferTarget !== undefined) return false;\n    return ms > this.electionMs + 2 * followerCommitTicks * this.options.tickMs;\n',
        replace:
          '    return ms > this.electionMs && (followerCommitTicks ?? 0) >= 0 && raft.status().transferTarget === undefined;\n',
      },
    ],
    seeds: 60,
    expect: ['liveness'],
  },
  {
    name: 'candidates-overtake-each-other',
    plants: 'A candidate starts a new election while the votes of the current one are still being persisted.',
    why: 'Raft §5.6: the broadcast time, including syncs, must be far below the election timeout. Otherwise every candidate times out before it can win.',
    edits: [{ file: 'src/core/raft/raft.ts', find: '    if (awaitsDisks(raft)) return;\n', replace: '' }],
    seeds: 60,
    expect: ['liveness'],
  },
];
