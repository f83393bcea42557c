/** State machine mutants: exactly-once writes, determinism, time, leases and compaction. */
import type { Mutant } from './mutant.js';

export const machineBugs: readonly Mutant[] = [
  {
    name: 'repeated-sequence-applied-again',
    plants: 'Commands that a member resends are applied twice.',
    why: 'Dissertation §6.3: after an election, a member resends commands that may already be in the log. Both the leader and the state machine deduplicate, so both checks are removed.',
    edits: [
      {
        file: 'src/core/machine/origins.ts',
        find: 'const duplicates = Math.min(lastSequence + 1 - run.firstSequence, length);',
        replace: 'const duplicates = 0;',
      },
      {
        file: 'src/replica/writes/append-queue.ts',
        find: '    const repeated = known.lastSequence + 1 - run.firstSequence;\n',
        replace: '    const repeated = 0;\n',
      },
    ],
    seeds: 50,
  },
  {
    name: 'refused-for-want-of-room-and-done',
    plants: 'A command that is rejected with OVERLOADED is still queued.',
    why: 'A client retries after OVERLOADED with a new request, so the rejected one must not be applied too.',
    edits: [
      {
        file: 'src/replica/writes/pending-writes.ts',
        find: '    if (rejection) done(rejection, undefined);\n    else this.fairQueue.push(queue, pending);\n',
        replace: '    if (rejection) done(rejection, undefined);\n    this.fairQueue.push(queue, pending);\n',
      },
    ],
    seeds: 60,
  },
  {
    name: 'older-incarnation-accepted',
    plants: 'Commands from before a member’s restart are accepted as new.',
    why: 'Dissertation §6.3: delayed messages from an earlier incarnation must be ignored.',
    edits: [
      {
        file: 'src/core/machine/origins.ts',
        find: '    if (known !== undefined && run.incarnation < known.incarnation) return length;\n',
        replace: '',
      },
      {
        file: 'src/replica/writes/append-queue.ts',
        find: 'if (!known || run.incarnation > known.incarnation) {\n      known = ',
        replace: 'if (!known || run.incarnation !== known.incarnation) {\n      known = ',
      },
    ],
    seeds: 100,
  },
  {
    name: 'sequence-gap-accepted',
    plants: 'Commands are accepted although an earlier one of the same member is missing.',
    why: 'Dissertation §6.3: a command that overtakes a lost one would be applied, and the lost one later dropped as a duplicate.',
    edits: [
      {
        file: 'src/core/machine/origins.ts',
        find: '    if (run.firstSequence > lastSequence + 1) return length;\n    const duplicates = Math.min(lastSequence + 1 - run.firstSequence, length);\n',
        replace: '    const duplicates = Math.max(0, Math.min(lastSequence + 1 - run.firstSequence, length));\n',
      },
      {
        file: 'src/replica/writes/append-queue.ts',
        find: 'if (run.incarnation < known.incarnation || run.firstSequence > known.lastSequence + 1) return;\n    const repeated = known.lastSequence + 1 - run.firstSequence;\n',
        replace:
          'if (run.incarnation < known.incarnation) return;\n    const repeated = Math.max(0, known.lastSequence + 1 - run.firstSequence);\n',
      },
    ],
    seeds: 50,
  },
  {
    name: 'request-id-ignored',
    plants: 'A request that is retried with the same request ID is applied twice.',
    why: 'Dissertation §6.3: a client that retries on another member must get the stored response.',
    edits: [
      {
        file: 'src/core/machine/state-machine.ts',
        find: "if (request.requestId !== '' && request.command.kind !== 'leaseKeepAlive') {",
        replace: "if (request.requestId !== '' && request.requestId === request.command.kind) {",
      },
    ],
    seeds: 50,
  },
  {
    name: 'bulk-packet-applied-again',
    plants: 'A resent bulk packet is applied twice.',
    why: 'Dissertation §6.3: a packet that is resent after a broken call may already have been applied.',
    edits: [
      {
        file: 'src/core/machine/bulk-streams.ts',
        find: '    if (first <= last) return known?.packets.find(matchesPacket(command))?.result ?? expired(stream, first);\n',
        replace: '',
      },
    ],
    seeds: 50,
    expect: ['exactly once'],
  },
  {
    name: 'bulk-gap-accepted',
    plants: 'A packet of bulk writes is applied although the one before it is missing.',
    why: 'Dissertation §6.3: a packet that overtakes a lost one would be applied, and the lost one later dropped as a duplicate.',
    edits: [
      {
        file: 'src/core/machine/bulk-streams.ts',
        find: 'if (first > last + 1) return known === undefined ? expired(stream, first) : gap(stream, first, last);',
        replace: '',
      },
      {
        file: 'src/core/machine/bulk-streams.ts',
        find: '      last: last + operations.length,\n',
        replace: '      last: first - 1 + operations.length,\n',
      },
    ],
    seeds: 50,
    expect: ['exactly once'],
  },
  {
    name: 'deduplication-kept-only-where-answered',
    plants: 'Only the member that responds to a request stores its deduplication record.',
    why: 'Dissertation §6.3: deduplication records must be replicated, or they are lost with that member.',
    edits: [
      {
        file: 'src/core/machine/state-machine.ts',
        find: "if (request.requestId !== '' && request.command.kind !== 'leaseKeepAlive') {",
        replace:
          "if (outcomes !== undefined && request.requestId !== '' && request.command.kind !== 'leaseKeepAlive') {",
      },
    ],
    seeds: 50,
  },
  {
    name: 'cluster-clock-goes-back',
    plants: 'The cluster clock accepts every timestamp, even an earlier one.',
    why: 'Dissertation §6.3: neither a new leader’s timestamps nor an entry without one may move the clock backward.',
    edits: [
      {
        file: 'src/core/machine/state-machine.ts',
        find: 'if (batch.clock > parts.clock) parts.clock = batch.clock;',
        replace: 'parts.clock = batch.clock;',
      },
    ],
    seeds: 20,
  },
  {
    name: 'local-time-in-machine',
    plants: 'The deadline of a lease depends on the clock of the member that applies it.',
    why: 'Dissertation §8.1: a state machine that reads a local clock is not deterministic.',
    edits: [
      {
        file: 'src/core/machine/leases/leases.ts',
        find: 'const deadline = clusterTime(now + ttlMs);',
        replace: 'const deadline = clusterTime(now + ttlMs + (Math.floor(performance.now() * 1000) % 5));',
      },
    ],
    seeds: 20,
  },
  {
    name: 'map-order-in-machine',
    plants: 'The keys of an ended lease are handled in the order in which they were attached.',
    why: 'Dissertation §8.1: a set’s iteration order is its insertion order, which differs on a member restored from disk.',
    edits: [
      {
        file: 'src/core/machine/leases/expiry.ts',
        find: 'const names = [...lease.keys].sort();',
        replace: 'const names = [...lease.keys];',
      },
    ],
    seeds: 300,
  },
  {
    name: 'ties-decided-by-heap',
    plants: 'Leases with the same deadline expire in arbitrary order.',
    why: 'Dissertation §8.1: the order would depend on the heap’s internal layout, which is not deterministic.',
    edits: [
      {
        file: 'src/core/machine/leases/deadlines.ts',
        find: 'return a.deadline < b.deadline || (a.deadline === b.deadline && a.id < b.id);',
        replace: 'return a.deadline < b.deadline;',
      },
    ],
    seeds: 0,
    unit: {
      test: 'test/core/machine/leases/deadlines.test.ts',
      because: 'simulated leases rarely expire in the same millisecond',
    },
  },
  {
    name: 'deduplication-order-of-load',
    plants: 'Deduplication records are loaded in ID order instead of by age.',
    why: 'Dissertation §8.1: the oldest records are evicted first, so a restarted member would evict different ones.',
    edits: [
      {
        file: 'src/core/machine/deduplication.ts',
        find: 'const loaded = this.loaded.sort(([, a], [, b]) => a.index - b.index || a.position - b.position);',
        replace: 'const loaded = this.loaded;',
      },
    ],
    seeds: 0,
    unit: {
      test: 'test/core/machine/deduplication.test.ts',
      because: 'records are evicted after ten minutes of cluster time, which is longer than a run',
    },
  },
  {
    name: 'renewal-not-written',
    plants: 'A renewed lease’s new deadline is not written to disk.',
    why: 'etcd’s lease checkpoints (#9888): a deadline kept only in memory changes on restart.',
    edits: [
      {
        file: 'src/core/machine/leases/leases.ts',
        find: 'lease.via = this.via();\n    this.deadlines.moved(lease);\n    this.record(lease);\n',
        replace: 'lease.via = this.via();\n    this.deadlines.moved(lease);\n',
      },
    ],
    seeds: 50,
  },
  {
    name: 'lease-keeps-key-that-left-it',
    plants: 'A lease deletes keys that have moved to another lease.',
    why: 'As in etcd’s lessor, a put without the lease, or with another one, must detach the key from the old lease.',
    edits: [
      {
        file: 'src/core/machine/leases/leases.ts',
        find: "    if (from !== '' && this.leases.get(from)?.keys.delete(key)) this.keys--;\n",
        replace: '',
      },
    ],
    seeds: 100,
  },
  {
    name: 'status-change-drops-lease',
    plants: 'A status change detaches an instance from its lease.',
    why: 'etcd has ignore_lease for this reason: an update that accidentally drops the lease makes the instance permanent.',
    edits: [
      {
        file: 'src/core/machine/commands/set-status.ts',
        find: "keys.put(key, json, entry.lease);\n    keys.commit();\n    return { kind: 'setStatus' };",
        replace: "keys.put(key, json, NO_LEASE);\n    keys.commit();\n    return { kind: 'setStatus' };",
      },
    ],
    seeds: 100,
  },
  {
    name: 'stalled-leader-expires-leases',
    plants: 'After a stall the cluster clock jumps by all the time that has passed.',
    why: 'etcd #15247: after a pause or a disk stall, a leader revokes leases whose keep-alives are still in its queues.',
    edits: [
      {
        file: 'src/replica/writes/cluster-clock.ts',
        find: 'Math.min(this.last + elapsed, applied.clock + this.stepMs(applied))',
        replace: 'this.last + elapsed',
      },
    ],
    seeds: 30,
  },
  {
    name: 'keep-alive-answered-by-deposed-leader',
    plants: 'A leader acknowledges keep-alives before they are committed.',
    why: 'etcd #15247 and #16822: a leader that renews from its own table may be deposed, and the lease already gone.',
    edits: [
      {
        file: 'src/replica/writes/write-path.ts',
        find: '    const bytes = encodeCommand(command, requestId, principal,',
        replace:
          "    if (command.kind === 'leaseKeepAlive' && this.deps.consensus.status.role === 'leader' && !this.deps.loop.stopped) {\n      const ttlsMs = command.ids.map((id) => machine.lease(id)?.ttlMs ?? 0);\n      const renewal = this.pending.add(encodeCommand(command, requestId), deadlineMs, () => {}, queue);\n      this.deps.loop.schedule();\n      this.options.scheduler.defer(() => done(undefined, { result: { kind: 'leaseKeepAlive', ttlsMs }, revision: this.deps.machine().revision }));\n      return renewal;\n    }\n    const bytes = encodeCommand(command, requestId, principal,",
      },
    ],
    seeds: 10,
    expect: ['leases'],
  },
  {
    name: 'compaction-drops-version-read-at-it',
    plants: 'A compaction drops the version that a read at the compacted revision needs.',
    why: 'As in etcd’s kvindex, the newest version at or before the compacted revision must be kept unless it is a tombstone.',
    edits: [
      {
        file: 'src/core/machine/kv/key-index.ts',
        find: 'if (tombstone && older[cut] !== revision) cut += 2;',
        replace: 'cut += 2;',
      },
    ],
    seeds: 200,
  },
  {
    name: 'compaction-drops-live-key',
    plants: 'A compaction drops live keys.',
    why: 'A key’s newest version may be dropped only if it is a tombstone.',
    edits: [
      {
        file: 'src/core/machine/kv/key-index.ts',
        find: 'return this.version === 0 && this.modRevision < revision && this.older === undefined;',
        replace: 'return this.modRevision < revision && this.older === undefined;',
      },
    ],
    seeds: 50,
  },
  {
    name: 'compaction-restarts-on-the-way',
    plants: 'A restarted member forgets the progress of a compaction.',
    why: 'If the progress is not part of the state, a restarted member removes different versions than the others.',
    edits: [
      {
        file: 'src/core/machine/state-machine.ts',
        find: '    this.compaction.cursor = meta.compactionCursor;\n',
        replace: '',
      },
    ],
    seeds: 0,
    unit: {
      test: 'test/core/machine/rebuild.long.test.ts',
      because: 'a run has fewer keys than one entry scrubs',
    },
  },
  {
    name: 'open-release-kept-as-written',
    plants: 'A running member keeps the release that it wrote, instead of parsing its record.',
    why: 'An undefined field reserves its place, so a restarted member writes later records in another order.',
    edits: [
      {
        file: 'src/core/machine/releases/table.ts',
        find: 'if (this.level() >= replaySince.derivedFromStored) this.load(version);\n    else this.track(release);',
        replace: 'this.track(release);',
      },
    ],
    seeds: 0,
    unit: { test: 'test/core/machine/rebuild.long.test.ts', because: 'its analysis never suspends a release' },
  },
  {
    name: 'recovery-left-to-the-next-entry',
    plants: 'A service that recovers after expiry has run shortens its holds in the next entry.',
    why: 'The set of changed services is not stored, so a member that restarts in between keeps the holds.',
    edits: [
      {
        file: 'src/core/machine/background.ts',
        find: '  if (parts.level >= replaySince.sweptRecovery) parts.services.shortenRecoveredHolds(parts.clock);\n',
        replace: '',
      },
      { file: 'src/core/machine/state-machine.ts', find: 'if (parts.level < replaySince.sweptRecovery) ', replace: '' },
    ],
    seeds: 0,
    unit: { test: 'test/core/machine/rebuild.long.test.ts', because: 'it has no znodes' },
  },
  {
    name: 'revision-goes-back-after-compaction',
    plants: 'A restarted member derives its current revision from the newest version on disk.',
    why: 'etcd #17780: a compaction may have dropped the newest version as a tombstone. Both the stored revision and the kept tombstone prevent this, so both are removed.',
    edits: [
      {
        file: 'src/core/machine/kv/key-index.ts',
        find: 'return this.version === 0 && this.modRevision < revision && this.older === undefined;',
        replace: 'return this.version === 0 && this.modRevision <= revision && this.older === undefined;',
      },
      { file: 'src/core/machine/state-machine.ts', find: '    this.keys.revision = meta.revision;\n', replace: '' },
      {
        file: 'src/core/machine/kv/key-space.ts',
        find: '    const known = this.index.loaded(version.key);\n',
        replace:
          '    if (version.modRevision > this.revision) this.revision = version.modRevision;\n    const known = this.index.loaded(version.key);\n',
      },
    ],
    seeds: 80,
  },
  {
    name: 'view-not-restored-from-image',
    plants: 'The document index is not rebuilt after a restart or a snapshot.',
    why: 'etcd #14571 and #11651: derived state (users and roles in etcd) is missing after a snapshot or restart, so the member diverges.',
    edits: [
      {
        file: 'src/core/machine/state-machine.ts',
        find: '        this.parts.documents.load(record.version);\n',
        replace: '',
      },
    ],
    seeds: 20,
  },
  {
    name: 'txn-checked-only-where-answered',
    plants: 'Only the member that responds to a txn rejects its reads at compacted revisions.',
    why: 'etcd #18667: a txn that reads a compacted revision was rejected on one member and applied on another.',
    edits: [
      {
        file: 'src/core/machine/commands/txn.ts',
        find: '  const error = checkPath(parts, txn, path, checkWrite) ?? checkPath(parts, txn, path, checkRead);\n',
        replace:
          '  const error = checkPath(parts, txn, path, checkWrite) ?? (detail ? checkPath(parts, txn, path, checkRead) : undefined);\n',
      },
    ],
    seeds: 100,
  },
  {
    name: 'old-value-left-in-memory',
    plants: 'The old value of a key stays in memory when a new one is written.',
    why: 'A value that has not been read since the last write is not cached, so the value that it replaces must be evicted.',
    edits: [
      {
        file: 'src/core/machine/kv/values.ts',
        find: '      this.drop(entry);\n      return;\n',
        replace: '      return;\n',
      },
    ],
    seeds: 20,
  },
];
