/** Votes, terms and leaders. */
import type { Mutant } from './mutant.js';

export const electionBugs: readonly Mutant[] = [
  {
    name: 'vote-sent-before-sync',
    plants: 'A member answers a vote request before its vote is on disk.',
    why: 'Raft figure 2: the vote must be on disk before the answer goes. A crash between the two lets a member vote twice in a term.',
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
    why: 'Raft figure 2: currentTerm and votedFor are persistent state. Here they are written like the commit hint, whenever there is company.',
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
    why: 'Raft figure 2: a candidate persists its new term and its own vote before it asks. After a crash it could ask again in the same term with another log.',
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
    plants: 'A member votes for a candidate with the longer log, whatever term that ends in.',
    why: 'Raft §5.4.1: the last term counts before the length.',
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
    plants: 'The vote of the last term still counts in the next one.',
    why: 'Raft §5.1: votedFor belongs to a term. Kept over, it makes a member vote only for the candidate that it once chose.',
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
    plants: 'A member that becomes a follower forgets whom it has voted for in this term.',
    why: 'Raft §5.2: at most one vote a term. Clearing it whenever a member becomes a follower lets it vote twice.',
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
    plants: 'A member votes for every candidate that asks, also within one term.',
    why: 'Raft §5.2, first come first served: a vote that is given is given.',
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
    plants: 'Messages of older terms are taken like those of the present one.',
    why: 'Raft §5.1: a request of an older term is rejected.',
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
    plants: 'A pre-vote request raises the term of the member that is asked.',
    why: 'Dissertation §9.6: a pre-vote changes nothing at the one that is asked. If it raises the term, a member that is cut off on one side deposes every leader.',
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
    plants: 'A leader that no longer hears a majority goes on leading.',
    why: 'Dissertation §6.2: a leader that hears no quorum steps down. One that can send but not hear would hold its followers for ever.',
    edits: [
      { file: 'src/core/raft/leader.ts', find: 'if (!isQuorumActive(raft)) {', replace: 'if (!isQuorumActive) {' },
    ],
    seeds: 100,
  },
  {
    name: 'transfer-to-lagging-member',
    plants: 'Leadership is handed to a member that does not have the whole log yet.',
    why: 'Dissertation §3.10: the target campaigns only once its log is as long as the leader’s; else nobody can win and the cluster stands still.',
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
    why: 'Raft §5.2: half is not a majority. The rounding that gives one of three.',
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
    why: 'Dissertation §11.2 and Raft’s model of failures: a member that lost its disk may have voted and acknowledged; under its old name it must first catch up.',
    edits: [
      {
        file: 'src/replica/replica.ts',
        find: 'if (this.firstContact.onConnected(peer, standing.bootstrapped) && !this.raftStatus.recovering) {',
        replace: 'if (this.firstContact.onConnected(peer, standing.bootstrapped) && this.stopped) {',
      },
    ],
    seeds: 300,
  },
  {
    name: 'leader-gives-up-slow-disk',
    plants: 'A leader hands over because its disk is slow, even if all others are as slow.',
    why: 'Found here: a leader handed over for its slow disk, whoever else had one that was as slow.',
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
    plants: 'A candidate begins the next election while the disks are still writing the votes of this one.',
    why: 'Raft §5.6: the broadcast time, syncs included, must be far below the election timeout. Where it is not, each candidate begins anew before it can be elected.',
    edits: [{ file: 'src/core/raft/raft.ts', find: '    if (awaitsDisks(raft)) return;\n', replace: '' }],
    seeds: 60,
    expect: ['liveness'],
  },
];
