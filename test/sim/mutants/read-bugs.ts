/** Mutants of linearizable reads. */
import type { Mutant } from './mutant.js';

/** A mistake in the shortcut for a request that confirms the leadership, or in overlapping rounds. */
const shortcut = (name: string, plants: string, find: string, replace: string): Mutant => ({
  name,
  plants,
  why: "A read needs a quorum that was in the leader's term after the read arrived (src/core/raft/read-index.ts).",
  edits: [{ file: 'src/core/raft/read-index.ts', find, replace }],
  seeds: 0,
  unit: { test: 'test/core/raft/read-index.test.ts', because: 'a stale read needs a rare order of events' },
});
const pairIsQuorum = 'return isQuorum(voters, outgoing, (id) => id === raft.id || id === from);';

export const readBugs: readonly Mutant[] = [
  shortcut('request-without-majority', "Any member's request proves the leadership.", pairIsQuorum, 'return true;'),
  shortcut(
    'request-of-any-voter',
    "A voter's request proves the leadership, also among five voters.",
    pairIsQuorum,
    'return voters.includes(from) && outgoing.length === 0;',
  ),
  shortcut(
    'request-of-non-voter',
    'Among three voters, the request of a learner or a removed member proves the leadership.',
    pairIsQuorum,
    'return voters.length <= 3 && outgoing.length === 0;',
  ),
  shortcut(
    'request-ignores-old-voters',
    'In a joint membership, a request needs only a majority of the new voters.',
    pairIsQuorum,
    pairIsQuorum.replace('outgoing', '[]'),
  ),
  shortcut(
    'request-before-own-commit',
    'A new leader answers a request at once before it has committed an entry of its term.',
    '!confirms || !hasCommittedInTerm(raft)',
    '!confirms',
  ),
  shortcut(
    'request-without-flag',
    'The request of an older or recovering member proves the leadership.',
    '!confirms || !hasCommittedInTerm(raft)',
    '!hasCommittedInTerm(raft)',
  ),
  shortcut(
    'request-of-earlier-term',
    'A delayed request from an earlier term proves the leadership.',
    "raft.role !== 'leader' || message.term !== raft.term",
    "raft.role !== 'leader'",
  ),
  shortcut(
    'recovering-member-confirms',
    'A recovering member confirms the leadership with its request.',
    '!raft.recovering && { confirms: true }',
    '{ confirms: true }',
  ),
  shortcut(
    'request-confirms-other-reads',
    'A request also completes the reads that wait at the leader, which may have arrived after it was sent.',
    'respond(raft, read, raft.commit, false);',
    'for (const each of [read, ...pendingReads(raft)]) respond(raft, each, raft.commit, false);',
  ),
  shortcut(
    'reply-confirms-later-round',
    'A reply to one heartbeat round also confirms the next.',
    '?.readRound ?? 0) >= number;',
    '?.readRound ?? 0) >= Math.max(1, number - 1);',
  ),
  {
    name: 'read-without-quorum-round',
    plants: 'A leader serves linearizable reads without confirming its leadership with a majority.',
    why: 'Dissertation §6.4, step 3: a deposed leader that is unaware of it would return stale data.',
    edits: [
      {
        file: 'src/core/raft/read-index.ts',
        find: '    if (!isQuorum(voters, outgoing, confirmed)) return;\n',
        replace: '',
      },
    ],
    seeds: 100,
  },
  {
    name: 'read-before-own-commit',
    plants: 'A new leader serves linearizable reads before it has committed an entry of its term.',
    why: 'Dissertation §6.4, step 1: before it has committed an entry of its term a leader does not know what is committed.',
    edits: [
      {
        file: 'src/core/raft/read-index.ts',
        find: 'return raft.log.termAt(raft.commit) === raft.term;',
        replace: 'return raft.term > 0;',
      },
    ],
    seeds: 300,
  },
  {
    name: 'read-joins-round-under-way',
    plants: 'A read joins a heartbeat round that started before the read arrived.',
    why: 'Dissertation §6.4: the round’s index was recorded before the read arrived, so writes in between would be missed.',
    edits: [
      {
        file: 'src/core/raft/read-index.ts',
        find: '    raft.waitingReads.push({ from: raft.id, token, canWait });',
        replace:
          '    ((raft.readRounds[0]?.reads as PendingRead[]) ?? raft.waitingReads).push({ from: raft.id, token, canWait });',
      },
      {
        file: 'src/core/raft/read-index.ts',
        find: 'else raft.waitingReads.push(read);',
        replace: 'else ((raft.readRounds[0]?.reads as PendingRead[]) ?? raft.waitingReads).push(read);',
      },
    ],
    seeds: 0,
    unit: { test: 'test/core/raft/read-index.test.ts', because: 'it survived 100 seeds' },
  },
  {
    name: 'callers-join-asked-round',
    plants: 'A read shares a read index request that its member sent before the read arrived.',
    why: 'Dissertation §6.4, for batched reads on one member: the returned index may predate the read.',
    edits: [
      {
        file: 'src/replica/reads.ts',
        find: '    this.arriving.push(reader);\n',
        replace: '    (this.inFlight.at(-1)?.readers ?? this.arriving).push(reader);\n',
      },
    ],
    seeds: 100,
  },
  {
    name: 'read-does-not-wait-for-apply',
    plants: 'A read is served before the member has applied the read index.',
    why: 'Dissertation §6.4, step 4: a read must wait until the state machine has reached the read index.',
    edits: [
      {
        file: 'src/replica/reads.ts',
        find: 'else if (at <= applied) finishAll(round.readers);',
        replace: 'else if (at <= applied || at > 0) finishAll(round.readers);',
      },
    ],
    seeds: 50,
  },
  {
    name: 'age-from-arrival',
    plants: 'A member dates its state by the arrival of a read index, and not by its request.',
    why: 'On a slow link the reply waits behind the log, so an old state would look new.',
    edits: [
      {
        file: 'src/replica/monitor/recency.ts',
        find: 'this.readIndexes.add(index, sentAt);',
        replace: 'this.readIndexes.add(index, this.now);',
      },
    ],
    seeds: 0,
    unit: {
      test: 'test/replica/lasting-faults/sweep.isolated.long.test.ts',
      because: 'only the sweep judges the age that a member reports',
    },
  },
  {
    name: 'stale-read-after-pause',
    plants: 'A leader treats any contact within the last election timeout as proof of its leadership.',
    why: 'Dissertation §6.4.1: a read lease needs a reliable clock. A member that counts ticks does not notice that it was paused.',
    edits: [
      {
        file: 'src/core/raft/read-index.ts',
        find: 'id === raft.id || (raft.progress.get(id)?.readRound ?? 0) >= number;',
        replace: 'id === raft.id || raft.now - (raft.progress.get(id)?.heardAt ?? 0) < raft.options.electionTicks;',
      },
    ],
    seeds: 200,
  },
];
