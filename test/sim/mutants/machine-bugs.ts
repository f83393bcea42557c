/** Exactly once, determinism, time and leases, compaction. */
import type { Mutant } from './mutant.js';

export const machineBugs: readonly Mutant[] = [
  {
    name: 'repeated-sequence-applied-again',
    plants: 'Commands that a member sends again are applied again.',
    why: 'Dissertation §6.3: after an election a member sends again what may be in the log already. Guarded by the leader and by the machine; here by neither.',
    edits: [
      {
        file: 'src/core/machine/origins.ts',
        find: 'const duplicates = Math.min(lastSequence + 1 - run.firstSequence, length);',
        replace: 'const duplicates = 0;',
      },
      {
        file: 'src/replica/writes/intake.ts',
        find: '    const repeated = known.lastSequence + 1 - run.firstSequence;\n',
        replace: '    const repeated = 0;\n',
      },
    ],
    seeds: 50,
  },
  {
    name: 'refused-for-want-of-room-and-done',
    plants: 'A command that is refused with OVERLOADED is queued all the same.',
    why: 'A caller that was told OVERLOADED tries again with a new request: what was refused must not be done as well.',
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
    plants: 'Commands from before a member’s restart are taken for new ones.',
    why: 'Dissertation §6.3: what an earlier life of a member sent and the network kept must not be taken for new.',
    edits: [
      {
        file: 'src/core/machine/origins.ts',
        find: '    if (known !== undefined && run.incarnation < known.incarnation) return length;\n',
        replace: '',
      },
      {
        file: 'src/replica/writes/intake.ts',
        find: 'if (!known || run.incarnation > known.incarnation) {\n      known = ',
        replace: 'if (!known || run.incarnation !== known.incarnation) {\n      known = ',
      },
    ],
    seeds: 100,
  },
  {
    name: 'sequence-gap-accepted',
    plants: 'Commands are accepted although an earlier one of the same member is missing.',
    why: 'Dissertation §6.3: a command that overtakes a lost one would be applied without it, and the lost one taken for a repeat later.',
    edits: [
      {
        file: 'src/core/machine/origins.ts',
        find: '    if (run.firstSequence > lastSequence + 1) return length;\n    const duplicates = Math.min(lastSequence + 1 - run.firstSequence, length);\n',
        replace: '    const duplicates = Math.max(0, Math.min(lastSequence + 1 - run.firstSequence, length));\n',
      },
      {
        file: 'src/replica/writes/intake.ts',
        find: 'if (run.incarnation < known.incarnation || run.firstSequence > known.lastSequence + 1) return;\n    const repeated = known.lastSequence + 1 - run.firstSequence;\n',
        replace:
          'if (run.incarnation < known.incarnation) return;\n    const repeated = Math.max(0, known.lastSequence + 1 - run.firstSequence);\n',
      },
    ],
    seeds: 50,
  },
  {
    name: 'request-id-ignored',
    plants: 'A request that is repeated with its request id is applied again.',
    why: 'Dissertation §6.3: a client that repeats a request at another member gets the remembered answer, and is not served twice.',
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
    plants: 'A packet of bulk writes that is sent again is applied again.',
    why: 'Dissertation §6.3: a packet of bulk writes that is sent again after a broken call was applied before.',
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
    why: 'Dissertation §6.3: a packet that overtakes a lost one would be applied before it, and the lost one taken for a repeat.',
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
    plants: 'Only the member that answers a request remembers it.',
    why: 'Dissertation §6.3: the remembered requests are replicated state. Kept only by the member that answers, they are gone with that member.',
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
    plants: 'The cluster clock takes every stamp, also an earlier one.',
    why: 'Dissertation §6.3 (time in the state machine): stamps of a new leader, or of an entry without one, must not take the clock back.',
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
    why: 'Dissertation §8.1: a state machine that looks at a clock is not the same machine everywhere.',
    edits: [
      {
        file: 'src/core/machine/leases/leases.ts',
        find: 'const lease = this.load(id, { ttlMs, deadline: clusterTime(now + ttlMs), ofRegistration, ofMachine });',
        replace:
          'const lease = this.load(id, { ttlMs, deadline: clusterTime(now + ttlMs + (Math.floor(performance.now() * 1000) % 5)), ofRegistration, ofMachine });',
      },
    ],
    seeds: 20,
  },
  {
    name: 'map-order-in-machine',
    plants: 'The keys of an ended lease are handled in the order in which they were attached.',
    why: 'Dissertation §8.1: the order of a set is its history, which differs on a member that was restored from disk.',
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
    plants: 'Leases that end in the same millisecond end in an order of chance.',
    why: 'Dissertation §8.1: leases that end at the same time, in the order in which a heap happens to hold them.',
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
      because: 'leases of a run seldom end at the same millisecond',
    },
  },
  {
    name: 'deduplication-order-of-load',
    plants: 'Remembered requests are loaded in the order of their ids, and not of their age.',
    why: 'Dissertation §8.1: the oldest requests are forgotten first; restored in the order of ids others would be.',
    edits: [
      {
        file: 'src/core/machine/deduplication.ts',
        find: 'const loaded = [...this.requests].sort(([, a], [, b]) => a.index - b.index || a.position - b.position);',
        replace: 'const loaded = [...this.requests];',
      },
    ],
    seeds: 0,
    unit: {
      test: 'test/core/machine/deduplication.test.ts',
      because: 'requests are forgotten after ten minutes of cluster time, longer than a run lasts',
    },
  },
  {
    name: 'renewal-not-written',
    plants: 'The new deadline of a lease that is kept alive does not reach the disk.',
    why: 'etcd’s lease checkpoints (#9888): a deadline that is only in memory is another one after a restart.',
    edits: [
      {
        file: 'src/core/machine/leases/leases.ts',
        find: 'lease.ttlMs);\n    this.deadlines.moved(lease);\n    this.record(lease);\n',
        replace: 'lease.ttlMs);\n    this.deadlines.moved(lease);\n',
      },
    ],
    seeds: 50,
  },
  {
    name: 'lease-keeps-key-that-left-it',
    plants: 'A lease deletes keys that have moved to another lease.',
    why: 'etcd’s lessor: a key that is put without the lease, or on another one, no longer dies with the first.',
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
    plants: 'A change of its status takes an instance off its lease.',
    why: 'etcd’s ignore_lease: an update that does not mean to touch the lease makes the instance immortal.',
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
    why: 'etcd #15247: a leader that was paused or stuck on its disk sees much time pass at once and revokes leases whose keep-alives wait in its queues.',
    edits: [
      {
        file: 'src/replica/writes/cluster-clock.ts',
        find: 'Math.min(this.last + elapsed, applied + this.maxStepMs)',
        replace: 'this.last + elapsed',
      },
    ],
    seeds: 30,
  },
  {
    name: 'keep-alive-answered-by-deposed-leader',
    plants: 'A leader answers keep-alives before they are committed.',
    why: 'etcd #15247 and #16822: a leader answers a keep-alive from its own table; it may be deposed, and the lease gone.',
    edits: [
      {
        file: 'src/replica/serving.ts',
        find: '    const bytes = encodeCommand(command, requestId, named);',
        replace:
          "    if (command.kind === 'leaseKeepAlive' && this.raftStatus.role === 'leader' && !this.stopped) {\n      const ttlsMs = command.ids.map((id) => this.machine.lease(id)?.ttlMs ?? 0);\n      const renewal = this.pendingWrites.add(encodeCommand(command, requestId), deadlineMs, () => {}, queue);\n      this.schedule();\n      this.options.scheduler.defer(() => done(undefined, { result: { kind: 'leaseKeepAlive', ttlsMs }, revision: this.machine.revision }));\n      return renewal;\n    }\n    const bytes = encodeCommand(command, requestId, named);",
      },
    ],
    seeds: 300,
  },
  {
    name: 'compaction-drops-version-read-at-it',
    plants: 'A compaction drops the version that a read at the compacted revision needs.',
    why: 'etcd’s kvindex compaction: of the versions at or before the compacted revision the newest stays if it was alive.',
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
    plants: 'A compaction drops keys that are still there.',
    why: 'The same mistake for the newest version of a key: only a tombstone may go.',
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
    plants: 'A restarted member forgets how far a compaction had come.',
    why: 'A compaction whose progress is not part of the state: after a restart a member has forgotten more or less than the others.',
    edits: [
      {
        file: 'src/core/machine/state-machine.ts',
        find: '    this.compaction.cursor = meta.compactionCursor;\n',
        replace: '',
      },
    ],
    seeds: 0,
    unit: {
      test: 'test/core/machine/rebuild.test.ts',
      because: 'a run has fewer keys than one entry scrubs',
    },
  },
  {
    name: 'revision-goes-back-after-compaction',
    plants: 'A restarted member takes the revision of the newest version on disk for the current one.',
    why: 'etcd #17780: the current revision is taken from the newest version on disk, which a compaction may have dropped as a tombstone. Guarded by the stored revision and by what a compaction keeps; here by neither.',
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
    plants: 'What is known of documents is not loaded after a restart or with a snapshot.',
    why: 'etcd #14571 and #11651: what was derived from the log (there: users and roles) is not there after an image or a restart, and the member decides by it otherwise than the others.',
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
    plants: 'Only the member that answers a txn refuses its reads at compacted revisions.',
    why: 'etcd #18667: a txn that reads a compacted revision was refused on one member and applied on another.',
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
    why: 'A value that nobody has read since the last write is no longer kept in memory: the one that it replaces must go.',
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
