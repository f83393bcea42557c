/** Services: the guard, health, what watches of instances select, and drains. */
import type { Mutant } from './mutant.js';

export const discoveryBugs: readonly Mutant[] = [
  {
    name: 'deregistered-counts-as-ended',
    plants: 'An instance that is deregistered counts as one whose lease has expired.',
    why: 'Eureka’s self-preservation counts renewals alone: instances that are shut down on purpose look like ones that were cut off.',
    edits: [
      {
        file: 'src/core/machine/commands/deregister.ts',
        find: '  deleteLeased(parts, key, entry);\n',
        replace:
          '  const own = parts.leases.ofClients(lease);\n  if (own?.ofRegistration) parts.leases.shorten(own, parts.clock);\n  else parts.keys.delete(key, entry);\n',
      },
    ],
    seeds: 30,
    expect: ['guards', 'leases'],
  },
  {
    name: 'suspect-cannot-be-deregistered',
    plants: 'A SUSPECT instance stays when its owner deregisters it.',
    why: 'Eureka’s self-preservation once more: what is held is held also against its owner’s word.',
    edits: [
      {
        file: 'src/core/machine/commands/deregister.ts',
        find: '  deleteLeased(parts, key, entry);\n',
        replace: '  if (!parts.leases.get(lease)?.ofMachine) parts.keys.delete(key, entry);\n',
      },
    ],
    seeds: 100,
    expect: ['guards'],
  },
  {
    name: 'guard-never-steps-in',
    plants: 'The guard never keeps a vanished service listed, because it compares a share with a percentage.',
    why: 'A share compared with a number that is a hundred times too large: the guard is there and does nothing.',
    edits: [
      {
        file: 'src/core/machine/registry/services.ts',
        find: 'return !off && ended >= atLeast && ended * 100 > percent * all;',
        replace: 'return !off && ended >= atLeast && ended > percent * all;',
      },
    ],
    seeds: 30,
    expect: ['guards'],
  },
  {
    name: 'guard-steps-in-for-few',
    plants: 'The guard steps in however few instances have vanished.',
    why: 'The least number is forgotten: in a small service one death is most of it.',
    edits: [
      {
        file: 'src/core/machine/registry/services.ts',
        find: 'return !off && ended >= atLeast && ended * 100 > percent * all;',
        replace: 'return !off && ended * 100 > percent * all;',
      },
    ],
    seeds: 60,
    expect: ['guards'],
  },
  {
    name: 'guard-forgets-at-restart',
    plants: 'A restarted member does not count the instances that the guard remembers.',
    why: 'Raft §7: what a decision depends on is part of the state. How many have ended is known only to members that lived through it.',
    edits: [
      {
        file: 'src/core/machine/kv/key-space.ts',
        find: '    this.services.moved(known?.live ? known : undefined, version);\n',
        replace:
          "    if (!version.key.startsWith('/quorate/guard/')) this.services.moved(known?.live ? known : undefined, version);\n",
      },
    ],
    seeds: 60,
  },
  {
    name: 'guard-missing-from-image',
    plants: 'Snapshots leave out the instances that the guard remembers.',
    why: 'Raft §7: an image without what the guard remembers makes another member of whoever takes it.',
    edits: [
      {
        file: 'src/storage/snapshot-stream.ts',
        find: 'chunker.add(record);',
        replace: "if (!record[1].includes('/quorate/guard/')) chunker.add(record);",
      },
    ],
    seeds: 100,
  },
  {
    name: 'guard-lists-a-part-first',
    plants: 'When a large lease expires, only some of its instances stay listed at first.',
    why: 'Found here: what does not fit into the first revision leaves the list until its own, and consumers call the few that are left.',
    edits: [
      {
        file: 'src/core/machine/leases/expiry.ts',
        find: 'const defersOverflow = level >= since.deferredSelfPreservation;',
        replace: 'const defersOverflow = level < since.deferredSelfPreservation;',
      },
    ],
    seeds: 0,
    unit: {
      test: 'test/core/machine/registry/self-preservation.test.ts',
      because: 'no lease of the simulator has so many instances',
    },
  },
  {
    name: 'replaced-owner-takes-back',
    plants: 'An owner whose instance was taken over takes it back with its next update.',
    why: 'Found here: two processes with one id, each of which takes the instance back with its next update, change it for ever.',
    edits: [
      {
        file: 'src/core/machine/commands/register.ts',
        find: 'older.includes(lease.id) && leases.getClientLease(before))',
        replace: 'older.includes(lease.id) && leases.getClientLease(before) === undefined)',
      },
    ],
    seeds: 0,
    unit: {
      test: 'test/core/machine/registry/registry.test.ts',
      because: 'sessions of the simulator have an instance each',
    },
  },
  {
    name: 'mark-ends-with-registration',
    plants: 'The status that an operator has set is lost when the instance registers again.',
    why: 'Eureka without its override: what an operator took out of service is back with the next registration.',
    edits: [
      {
        file: 'src/core/machine/commands/register.ts',
        find: 'mark: level >= since.statusOverrides && overrideOf(parts, key),',
        replace: 'mark: level < since.statusOverrides && overrideOf(parts, key),',
      },
    ],
    seeds: 100,
    expect: ['marks'],
  },
  {
    name: 'suspect-for-ever',
    plants: 'Instances stay SUSPECT for a minute longer than they may.',
    why: 'Eureka’s self-preservation has no end of its own: what is gone for good stays listed.',
    edits: [
      {
        file: 'src/core/machine/leases/expiry.ts',
        find: 'if (lease === undefined || lease.deadline > clock) break;',
        replace: 'if (lease === undefined || lease.deadline + (lease.ofMachine ? 60_000 : 0) > clock) break;',
      },
    ],
    seeds: 30,
    expect: ['guards', 'leases'],
  },
  {
    name: 'hold-is-a-clients-lease-after-restart',
    plants: 'A restarted member takes the guard’s leases for those of clients.',
    why: 'Whose lease it is does not come back from disk: the hold of a service ends differently on members that were restarted.',
    edits: [{ file: 'src/storage/records.ts', find: 'ofMachine: record.ofMachine,', replace: 'ofMachine: false,' }],
    seeds: 60,
  },
  {
    name: 'suspects-counted-as-alive',
    plants: 'The guard counts SUSPECT instances as alive.',
    why: 'The guard takes those that it holds itself for a service that is well again, and lets go of them after a window.',
    edits: [
      {
        file: 'src/core/machine/registry/services.ts',
        find: 'return this.alive * 100 >= (100 - this.settings.guard.percent) * (this.listed + this.ended);',
        replace: 'return this.listed * 100 >= (100 - this.settings.guard.percent) * (this.listed + this.ended);',
      },
    ],
    seeds: 60,
    expect: ['guards'],
  },
  {
    name: 'registered-again-and-still-remembered',
    plants: 'The guard still remembers an instance as vanished after it has registered again.',
    why: 'Who comes back in time is remembered as ended all the same: the guard counts it twice, and lists what was there before over it.',
    edits: [{ file: 'src/core/machine/commands/register.ts', find: '  clearExpiryRecord(parts, key);\n', replace: '' }],
    seeds: 30,
    expect: ['guards'],
  },
  {
    name: 'health-of-another-registration',
    plants: 'The result of a check is applied to an instance that has registered anew since.',
    why: 'Consul’s checks by name: what a check found of a dead instance is held against its successor.',
    edits: [
      {
        file: 'src/core/machine/commands/set-health.ts',
        find: 'if (entry?.live && entry.lease === lease) {',
        replace: 'if (entry?.live) {',
      },
    ],
    seeds: 60,
    expect: ['healths'],
  },
  {
    name: 'check-overwrites-suspect',
    plants: 'The result of a check replaces the health of a SUSPECT instance.',
    why: 'A check that reaches an instance that is cut off from the store makes it look registered, on a lease that ends.',
    edits: [
      {
        file: 'src/core/machine/registry/instance-json.ts',
        find: 'if (isHeld(instance) || healthOf(instance) === health) return undefined;',
        replace: 'if (healthOf(instance) === health) return undefined;',
      },
    ],
    seeds: 500,
    expect: ['healths'],
  },
  {
    name: 'failing-made-suspect',
    plants: 'The guard lists an instance that was FAILING as SUSPECT, which counts as usable.',
    why: 'Found here: the guard made usable again what a check had found broken.',
    edits: [
      {
        file: 'src/core/machine/registry/instance-json.ts',
        find: "return healthOf(held) === 'FAILING' ? objectBytes(held) : changedHealth(held, 'SUSPECT', reason, atMs);",
        replace: "return changedHealth(held, 'SUSPECT', reason, atMs);",
      },
    ],
    seeds: 180,
    expect: ['healths'],
  },
  {
    name: 'checksum-of-names-alone',
    plants: 'The checksum of a list of instances does not cover their revisions.',
    why: 'A checksum that does not cover the revision proves which instances there are, and not which versions of them.',
    edits: [
      {
        file: 'src/base/instance-checksum.ts',
        find: 'instanceShare(name: string, revision: number): number {',
        replace: 'instanceShare(name: string, _revision: number, revision = 0): number {',
      },
    ],
    seeds: 20,
    expect: ['selections'],
  },
  {
    name: 'leaving-the-selection-untold',
    plants: 'A watch is not told when an instance stops matching its selector.',
    why: 'Kubernetes’ watches with a field selector: an object that no longer matches is a deletion to whoever watches.',
    edits: [
      {
        file: 'src/protocols/quorate/registry-view.ts',
        find: '} else if (this.tracksClientState ? this.hide(key) : existed) {',
        replace: '} else if (this.tracksClientState ? current.deleted && this.hide(key) : existed) {',
      },
    ],
    seeds: 20,
    expect: ['selections'],
  },
  {
    name: 'selection-not-known-at-resume',
    plants: 'A resumed watch does not know which instances its client has.',
    why: 'Kubernetes’ watches again: a stream that resumes does not know what its client holds, so it says nothing of what leaves.',
    edits: [
      {
        file: 'src/protocols/quorate/registry-view.ts',
        find: 'return this.tracksClientState ? this.stateAt(revision) : new NameReader(this.ranges, revision);',
        replace: 'return this.tracksClientState ? undefined : new NameReader(this.ranges, revision);',
      },
    ],
    seeds: 30,
    expect: ['selections'],
  },
  {
    name: 'drain-answers-before-acknowledged',
    plants: 'A drain is over before its subscribers have acknowledged the change.',
    why: 'The deregistration of AWS’ load balancers without a delay: consumers still call what is being stopped.',
    edits: [
      {
        file: 'src/replica/drains.ts',
        find: 'known.acknowledged === known.subscribers && !members.some(',
        replace: '!members.some(',
      },
    ],
    seeds: 20,
    expect: ['drains'],
  },
  {
    name: 'drain-asks-own-member-only',
    plants: 'A drain waits only for the subscribers of the member that was asked.',
    why: 'What is known of streams is not replicated: a member that asks nobody knows only of its own.',
    edits: [
      {
        file: 'src/replica/drains.ts',
        find: '    const present = this.host.members.map(({ id }) => id);\n',
        replace: '    const present = [this.host.memberId];\n',
      },
    ],
    seeds: 30,
    expect: ['drains'],
  },
  {
    name: 'older-acknowledgement-counts',
    plants: 'An acknowledgement of an earlier change ends a drain.',
    why: 'That a subscriber has acknowledged something says nothing of this change.',
    edits: [
      {
        file: 'src/replica/watch/subscribers.ts',
        find: 'acknowledged >= Math.min(revision, lastChange);',
        replace: 'acknowledged > 0;',
      },
    ],
    seeds: 60,
    expect: ['drains'],
  },
  {
    name: 'moving-subscriber-forgotten',
    plants: 'A subscriber whose stream has broken counts as gone at once.',
    why: 'A stream that broke is not a consumer that is gone: it is on its way to another member.',
    edits: [
      {
        file: 'src/replica/watch/subscribers.ts',
        find: '    watch.endedAt = this.now();\n',
        replace: '    watch.endedAt = this.now() - limits.subscriberReturnMs;\n',
      },
    ],
    seeds: 60,
    expect: ['drains'],
  },
  {
    name: 'subscribers-of-lost-member-forgotten',
    plants: 'A drain does not wait for the subscribers of a member that was killed.',
    why: 'Found here: a member that is killed and back at once has forgotten its subscribers, and says that there are none.',
    edits: [
      {
        file: 'src/replica/drains.ts',
        find: 'return loss !== undefined && now - loss.since < limits.subscriberReturnMs;',
        replace: 'return loss !== undefined && now - loss.since < 0;',
      },
    ],
    seeds: 300,
    expect: ['drains'],
  },
  {
    name: 'subscribers-of-removed-member-forgotten',
    plants: 'A drain does not wait for the subscribers of a member that was just removed.',
    why: 'Found here: the clients of a member that was removed a moment ago are on their way to others.',
    edits: [
      {
        file: 'src/replica/drains.ts',
        find: '    return [...present, ...this.former.keys()];\n',
        replace: '    return present;\n',
      },
    ],
    seeds: 300,
    expect: ['drains'],
  },
];
