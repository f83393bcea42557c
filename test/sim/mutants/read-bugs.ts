/** Mutants of linearizable reads. */
import type { Mutant } from './mutant.js';

export const readBugs: readonly Mutant[] = [
  {
    name: 'read-without-quorum-round',
    plants: 'A leader serves linearizable reads without confirming its leadership with a majority.',
    why: 'Dissertation §6.4, step 3: a deposed leader that is unaware of it would return stale data.',
    edits: [
      {
        file: 'src/core/raft/read-index.ts',
        find: '  if (!isQuorum(voters, outgoing, confirmed)) return false;\n',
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
        find: '  if (raft.log.termAt(raft.commit) !== raft.term) return false;\n',
        replace: '',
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
          '    (raft.roundReads.length > 0 ? raft.roundReads : raft.waitingReads).push({ from: raft.id, token, canWait });',
      },
      {
        file: 'src/core/raft/read-index.ts',
        find: "if (raft.role === 'leader' && message.term === raft.term) raft.waitingReads.push(read);",
        replace:
          "if (raft.role === 'leader' && message.term === raft.term) (raft.roundReads.length > 0 ? raft.roundReads : raft.waitingReads).push(read);",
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
        replace: '    (this.inFlight?.readers ?? this.arriving).push(reader);\n',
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
        find: 'id === raft.id || (raft.progress.get(id)?.readRound ?? 0) >= raft.readRound;',
        replace: 'id === raft.id || raft.now - (raft.progress.get(id)?.heardAt ?? 0) < raft.options.electionTicks;',
      },
    ],
    seeds: 200,
  },
];
