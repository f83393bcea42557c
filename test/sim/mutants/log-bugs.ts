/** Log replication and commit mutants. */
import type { Mutant } from './mutant.js';

export const logBugs: readonly Mutant[] = [
  {
    name: 'old-term-committed-by-counting',
    plants: 'A leader commits entries of earlier terms as soon as a majority has them.',
    why: 'Raft §5.4.2, figure 8: an entry of an earlier term that a majority holds can still be overwritten.',
    edits: [
      {
        file: 'src/core/raft/replication.ts',
        find: 'if (reached > raft.commit && raft.log.termAt(reached) === raft.term) raft.commitTo(reached);',
        replace: 'raft.commitTo(reached);',
      },
    ],
    seeds: 60,
  },
  {
    name: 'append-acknowledged-before-sync',
    plants: 'A follower acknowledges entries before they are on disk.',
    why: 'Raft figure 2: a follower must persist entries before responding. Otherwise a power loss undoes what the leader counted.',
    edits: [
      {
        file: 'src/core/raft/ready.ts',
        find: '  if (index <= raft.log.persisted && raft.persistence.term === raft.term) raft.send(message);\n  else raft.sendAfterPersist(message);\n',
        replace: '  raft.send(message);\n',
      },
    ],
    seeds: 50,
  },
  {
    name: 'log-written-without-sync',
    plants: 'The store reports log entries as written without a sync.',
    why: 'Raft figure 2, one layer down: the store reports success while the bytes are still in a cache.',
    edits: [
      {
        file: 'src/storage/record-store.ts',
        find: 'const synced = first !== undefined || batch.syncHardState;',
        replace: 'const synced = batch.syncHardState;',
      },
    ],
    seeds: 50,
  },
  {
    name: 'leader-counts-its-unsynced-entry',
    plants: 'A leader counts its own copy of an entry before it is on disk.',
    why: 'Dissertation §10.2.1: the leader may write in parallel, but its own copy counts only once it is on disk.',
    edits: [
      {
        file: 'src/core/raft/state.ts',
        find: 'id === this.id ? this.log.persisted :',
        replace: 'id === this.id ? this.log.last :',
      },
    ],
    seeds: 200,
  },
  {
    name: 'single-member-commits-before-sync',
    plants: 'A single-member cluster commits an entry before it is on disk.',
    why: 'etcd #14370: a single-member cluster committed, applied and acknowledged an entry before syncing it.',
    edits: [
      {
        file: 'src/core/raft/state.ts',
        find: 'id === this.id ? this.log.persisted :',
        replace: 'id === this.id ? (this.membership.voters.length === 1 ? this.log.last : this.log.persisted) :',
      },
      {
        file: 'src/core/raft/raft.ts',
        find: '    raft.replicationDue = true;\n    return raft.log.last;\n',
        replace:
          '    raft.replicationDue = true;\n    if (raft.membership.voters.length === 1) advanceCommit(raft);\n    return raft.log.last;\n',
      },
    ],
    seeds: 200,
  },
  {
    name: 'matching-suffix-truncated',
    plants: 'A follower truncates its log at every append, even if the entries match.',
    why: 'Raft §5.3: only a conflict truncates the log. Otherwise a delayed append would remove acknowledged entries.',
    edits: [
      { file: 'src/core/raft/follower.ts', find: 'const at = log.findConflict(entries);', replace: 'const at = 0;' },
    ],
    seeds: 50,
  },
  {
    name: 'previous-entry-not-compared',
    plants: 'A follower accepts entries without checking the term of the preceding entry.',
    why: 'Raft §5.3: an append is accepted only if the preceding entry’s index and term match.',
    edits: [
      {
        file: 'src/core/raft/follower.ts',
        find: 'if (prevIndex > raft.commit && log.termAt(prevIndex) !== message.prevTerm) {',
        replace: 'if (prevIndex > log.last) {',
      },
    ],
    seeds: 100,
  },
  {
    name: 'whole-log-acknowledged',
    plants: 'A follower acknowledges its entire log instead of only what the append covered.',
    why: 'Raft figure 2: entries beyond the append may conflict. Alone this is harmless, because the back-off finds the last matching entry and the first append removes all conflicts. So a second edit makes a leader start at its commit index, which Raft allows.',
    edits: [
      {
        file: 'src/core/raft/follower.ts',
        find: 'acknowledge(raft, matchIndex);',
        replace: 'acknowledge(raft, log.last);',
      },
      {
        file: 'src/core/raft/roles.ts',
        find: '  const next = (raft.log.last + 1) as Index;\n  for (const id of raft.progress.keys())',
        replace: '  const next = (raft.commit + 1) as Index;\n  for (const id of raft.progress.keys())',
      },
    ],
    seeds: 150,
  },
  {
    name: 'commit-beyond-what-matches',
    plants: 'A follower commits entries that the append did not cover.',
    why: 'Raft figure 2: commitIndex is at most the index of the last new entry, because later entries may be from another leader. Needs the same second edit as whole-log-acknowledged.',
    edits: [
      {
        file: 'src/core/raft/follower.ts',
        find: 'raft.commitTo(Math.min(message.commit, matchIndex) as Index);',
        replace: 'raft.commitTo(Math.min(message.commit, log.last) as Index);',
      },
      {
        file: 'src/core/raft/roles.ts',
        find: '  const next = (raft.log.last + 1) as Index;\n  for (const id of raft.progress.keys())',
        replace: '  const next = (raft.commit + 1) as Index;\n  for (const id of raft.progress.keys())',
      },
    ],
    seeds: 300,
  },
  {
    name: 'heartbeat-commits-unmatched-entries',
    plants: 'Heartbeats tell a follower to commit entries that it may lack or that may conflict.',
    why: 'Raft figure 2: a heartbeat’s commit index must not exceed what the follower is known to have.',
    edits: [
      {
        file: 'src/core/raft/leader.ts',
        find: 'const commit = Math.min(raft.commit, progress.match) as Index;',
        replace: 'const commit = raft.commit;',
      },
    ],
    seeds: 150,
  },
  {
    name: 'leader-without-own-entry',
    plants: 'A new leader does not append an entry of its own term.',
    why: 'Raft §8: until a new leader commits an entry of its term, it cannot commit earlier entries or serve reads.',
    edits: [
      {
        file: 'src/core/raft/roles.ts',
        find: "  raft.log.push({ index: next, term: raft.term, kind: 'noop', data: noData });\n",
        replace: '',
      },
    ],
    seeds: 20,
  },
  {
    name: 'replaced-entries-count-as-synced',
    plants: 'A completed write of overwritten entries marks their replacements as persisted.',
    why: 'Raft figure 2: a write in flight may contain entries that a new leader has since replaced, so its completion says nothing about the new ones.',
    edits: [
      {
        file: 'src/core/raft/follower.ts',
        find: '      raft.persistence.lower(log.last);\n',
        replace: '',
      },
    ],
    seeds: 150,
  },
  {
    name: 'replaced-entries-stay-on-disk',
    plants: 'Entries that a new leader has replaced are not deleted on disk.',
    why: 'Raft §5.3: the conflicting entry and all that follow it are removed, on disk too.',
    edits: [
      {
        file: 'src/storage/batch-encoder.ts',
        find: '    for (let at: number = expected ?? lastIndex + 1; at <= lastIndex; at++) batch.del(logKey(this.generation, at));\n',
        replace: '',
      },
    ],
    seeds: 100,
  },
  {
    name: 'replaced-entries-still-gathered',
    plants: 'Replaced entries that are queued for the next write are still written.',
    why: 'Raft §5.3: truncation must also remove entries that are waiting for the disk.',
    edits: [
      {
        file: 'src/replica/persister.ts',
        find: 'while (last && last.index >= first.index) {',
        replace: 'while (last && last.index > first.index + 1_000_000) {',
      },
    ],
    seeds: 150,
  },
  {
    name: 'joint-quorum-of-new-majority-only',
    plants: 'During a joint change an entry is committed by a majority of the new voters alone.',
    why: 'Dissertation §4.3: during a joint change a decision needs a majority of the old voters too.',
    edits: [
      {
        file: 'src/core/raft/quorum.ts',
        find: 'return outgoing.length === 0 ? one : Math.min(one, reachedByMajority(outgoing, reached));',
        replace: 'return outgoing.length >= 0 ? one : Math.min(one, reachedByMajority(outgoing, reached));',
      },
    ],
    seeds: 0,
    unit: {
      test: 'test/core/raft/quorum.test.ts',
      because: 'it detects joint-needs-new-majority-only, which includes this edit',
    },
  },
];
