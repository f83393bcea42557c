/** Storage mutants: atomic writes, restarts, log trimming and snapshots. */
import type { Mutant } from './mutant.js';

export const diskBugs: readonly Mutant[] = [
  {
    name: 'applied-index-behind-its-state',
    plants: 'The applied index on disk is older than the stored state.',
    why: 'etcd #13766: the applied index was not written atomically with its state, so entries were reapplied after a crash.',
    edits: [
      {
        file: 'src/storage/batch-encoder.ts',
        find: '      ...last.meta,\n',
        replace: '      ...last.meta,\n      appliedIndex: applied[0]?.meta.appliedIndex ?? last.meta.appliedIndex,\n',
      },
    ],
    seeds: 50,
  },
  {
    name: 'state-and-log-in-two-batches',
    plants: 'The state is written in one batch and the log in a second.',
    why: 'The reverse of etcd #13766: the state reaches the disk before the log.',
    edits: [
      {
        file: 'src/storage/record-store.ts',
        find: '    const machine = this.encoder.applied(ops, batch.applied);\n',
        replace:
          '    const before = this.disk.batch();\n    const machine = this.encoder.applied(before, batch.applied);\n    if (machine) this.writer.submit(before, false, () => {});\n',
      },
    ],
    seeds: 20,
  },
  {
    name: 'reapplied-after-restart',
    plants: 'A restarted member reapplies entries that are already in its state.',
    why: 'etcd #13766: entries already reflected on disk are applied again after a restart.',
    edits: [
      {
        file: 'src/replica/raft-setup.ts',
        find: 'applied: stored.machine?.appliedIndex ?? stored.start.index,',
        replace: 'applied: stored.start.index,',
      },
    ],
    seeds: 20,
  },
  {
    name: 'log-trimmed-before-state-is-synced',
    plants: 'The log is trimmed up to the applied index, whether or not that state is synced.',
    why: 'Raft §7: entries may be discarded only once the snapshot that replaces them is on stable storage.',
    edits: [
      {
        file: 'src/replica/snapshots/trimmer.ts',
        find: 'this.next(applied, sending < syncedApplied ? sending : syncedApplied,',
        replace: 'this.next(applied, applied,',
      },
    ],
    seeds: 200,
  },
  {
    name: 'image-over-newer-log',
    plants: 'A follower installs a snapshot although its log already has the snapshot’s last entry.',
    why: 'Raft §7: if the log has the snapshot’s last entry, later entries must be kept, because the follower has acknowledged them.',
    edits: [
      {
        file: 'src/core/raft/follower.ts',
        find: '  if (meta.index > raft.commit && log.termAt(meta.index) === meta.term) raft.commitTo(meta.index);\n',
        replace: '',
      },
    ],
    seeds: 0,
    unit: { test: 'test/core/raft/snapshot.test.ts', because: 'no snapshot arrives that late in hundreds of seeds' },
  },
  {
    name: 'older-image-installed',
    plants: 'A follower installs a snapshot that is older than what it has committed.',
    why: 'Raft §7: a delayed snapshot must not revert the state.',
    edits: [
      {
        file: 'src/core/raft/follower.ts',
        find: '  if (meta.index <= raft.commit) {\n',
        replace: '  if (meta.index <= log.startIndex) {\n',
      },
    ],
    seeds: 120,
  },
  {
    name: 'deduplication-missing-from-image',
    plants: 'Snapshots omit the deduplication records.',
    why: 'Raft §8 and dissertation §6.3: deduplication records are part of the state, and so of the snapshot.',
    edits: [
      {
        file: 'src/storage/snapshot-stream.ts',
        find: 'chunker.add(record);',
        replace: 'if (record[0][GENERATION_BYTES] !== 0x72) chunker.add(record);',
      },
    ],
    seeds: 500,
  },
  {
    name: 'deduplication-lost-at-restart',
    plants: 'A restarted member does not load the deduplication records.',
    why: 'Dissertation §6.3: deduplication records must survive a restart.',
    edits: [
      {
        file: 'src/core/machine/state-machine.ts',
        find: 'if (record.record !== undefined) this.deduplication.load(record.id, record.record);',
        replace: '',
      },
    ],
    seeds: 200,
  },
  {
    name: 'image-installed-without-sync',
    plants: 'The switch to an installed snapshot is not synced.',
    why: 'etcd #14685, a crash while storage is rewritten: the switch to the new state is reported before it is durable.',
    edits: [
      {
        file: 'src/storage/record-store.ts',
        find: '    await this.writer.write(batch, true);\n    this.writing = false;\n',
        replace: '    await this.writer.write(batch, false);\n    this.writing = false;\n',
      },
    ],
    seeds: 20,
  },
  {
    name: 'image-installed-without-hard-state',
    plants: 'Term and vote are not written with an installed snapshot.',
    why: 'Raft figure 2: the stored term and vote must be at least as new as the stored log.',
    edits: [
      {
        file: 'src/storage/record-store.ts',
        find: '    this.encoder.hardState(batch, hardState);\n    await this.writer.write(batch, true);\n',
        replace: '    await this.writer.write(batch, true);\n',
      },
    ],
    seeds: 400,
  },
  {
    name: 'old-writes-flushed-over-image',
    plants: 'Pending writes of the old state are flushed into the installed snapshot.',
    why: 'Raft §7: buffered writes of the old state must not be applied to the new one.',
    edits: [{ file: 'src/replica/applier.ts', find: '    persister.dropForInstall();\n', replace: '' }],
    seeds: 100,
  },
  {
    name: 'own-commands-open-after-image',
    plants: 'A member’s pending commands that a snapshot covers never get a response.',
    why: 'A member that skips entries by installing a snapshot never sees the results of its own commands in them.',
    edits: [{ file: 'src/replica/applier.ts', find: '    this.settleOwn(machine);\n', replace: '' }],
    seeds: 500,
  },
  {
    name: 'damage-not-noticed',
    plants: 'Records are read without verifying their checksum.',
    why: 'etcd #18096: the member accepts a corrupt record and keeps running.',
    edits: [
      {
        file: 'src/storage/checksum.ts',
        find: '=== stored.readUInt32BE(end) ? value : undefined;',
        replace: '>= 0 ? value : undefined;',
      },
    ],
    seeds: 50,
  },
  {
    name: 'values-forgotten-before-written',
    plants: 'Values are evicted from memory when their write starts instead of when it completes.',
    why: 'With write-behind, a value must stay in memory until it can be read from disk.',
    edits: [
      {
        file: 'src/replica/persister.ts',
        find: '    this.startedAt = now;\n',
        replace:
          '    this.startedAt = now;\n    const newest = batch.applied.at(-1);\n    if (newest) this.events.onAppliedPersisted(newest.meta);\n',
      },
    ],
    seeds: 200,
  },
  {
    name: 'incarnation-reused',
    plants: 'A restarted member reuses its previous incarnation number.',
    why: 'Dissertation §6.3: the sequence numbers of a new session must not be confused with those of an old one.',
    edits: [
      {
        file: 'src/storage/opening.ts',
        find: 'const incarnation = Math.max(earlier.incarnation + 1, nowMs);',
        replace: 'const incarnation = earlier.incarnation;',
      },
    ],
    seeds: 50,
  },
];
