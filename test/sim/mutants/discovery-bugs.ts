/** Service discovery mutants: self-preservation, health, instance watches and drains. */
import type { Mutant } from './mutant.js';

export const discoveryBugs: readonly Mutant[] = [
  {
    name: 'deregistered-counts-as-ended',
    plants: 'A deregistered instance counts as expired.',
    why: 'Eureka’s self-preservation counts only renewals, so a deliberate shutdown looks like a network failure.',
    edits: [
      {
        file: 'src/core/machine/commands/deregister.ts',
        find: '  deleteLeased(parts, key, entry);\n',
        replace:
          '  const own = parts.leases.getClientLease(lease);\n  if (own?.ofRegistration) parts.leases.shorten(own, parts.clock);\n  else parts.keys.delete(key, entry);\n',
      },
    ],
    seeds: 30,
    expect: ['guards', 'leases'],
  },
  {
    name: 'suspect-cannot-be-deregistered',
    plants: 'A SUSPECT instance stays when its owner deregisters it.',
    why: 'As in Eureka’s self-preservation, an instance stays held even against its owner’s request.',
    edits: [
      {
        file: 'src/core/machine/commands/deregister.ts',
        find: '  deleteLeased(parts, key, entry);\n',
        replace: '  if (!parts.leases.get(lease)?.ofMachine) parts.keys.delete(key, entry);\n',
      },
    ],
    seeds: 150,
    with: ['discovery'],
    expect: ['guards'],
  },
  {
    name: 'guard-never-steps-in',
    plants: 'Self-preservation never starts, because it compares a fraction with a percentage.',
    why: 'The threshold is a hundred times too high, so the feature is enabled but has no effect.',
    edits: [
      {
        file: 'src/base/registry/self-preservation.ts',
        find: 'return !off && ended >= atLeast && ended * 100 > percent * all;',
        replace: 'return !off && ended >= atLeast && ended > percent * all;',
      },
    ],
    seeds: 30,
    expect: ['guards'],
  },
  {
    name: 'guard-steps-in-for-few',
    plants: 'Self-preservation starts however few instances have expired.',
    why: 'Without the minimum count, a single failure exceeds the threshold in a small service.',
    edits: [
      {
        file: 'src/base/registry/self-preservation.ts',
        find: 'return !off && ended >= atLeast && ended * 100 > percent * all;',
        replace: 'return !off && ended * 100 > percent * all;',
      },
    ],
    seeds: 60,
    expect: ['guards'],
  },
  {
    name: 'guard-forgets-at-restart',
    plants: 'A restarted member does not count the expired instances that self-preservation remembers.',
    why: 'Raft §7: every input to a decision must be part of the state. Otherwise only members that never restarted know the count.',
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
    plants: 'Snapshots omit the expired instances that self-preservation remembers.',
    why: 'Raft §7: a member that installs such a snapshot diverges from the others.',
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
    why: 'A past bug: instances that do not fit into the first revision are briefly unlisted, and consumers call the few that remain.',
    edits: [
      {
        file: 'src/core/machine/leases/expiry.ts',
        find: 'const defersOverflow = level >= replaySince.deferredSelfPreservation;',
        replace: 'const defersOverflow = level < replaySince.deferredSelfPreservation;',
      },
    ],
    seeds: 0,
    unit: {
      test: 'test/core/machine/registry/self-preservation.medium.test.ts',
      because: 'no simulated lease has that many instances',
    },
  },
  {
    name: 'replaced-owner-takes-back',
    plants: 'An owner whose instance was taken over takes it back with its next update.',
    why: 'A past bug: two processes with the same ID overwrite each other’s instance forever.',
    edits: [
      {
        file: 'src/core/machine/commands/register.ts',
        find: 'isSuperseded(lease.id, replaced) && leases.getClientLease(before))',
        replace: 'isSuperseded(lease.id, replaced) && leases.getClientLease(before) === undefined)',
      },
    ],
    seeds: 0,
    unit: {
      test: 'test/core/machine/registry/registry.test.ts',
      because: 'each simulated client has its own instance',
    },
  },
  {
    name: 'mark-ends-with-registration',
    plants: 'An operator’s status override is lost when the instance registers again.',
    why: 'Eureka has status overrides for this reason: otherwise the next registration puts the instance back in service.',
    edits: [
      {
        file: 'src/core/machine/commands/register.ts',
        find: 'mark: level >= replaySince.statusOverrides && (statusOverrideOf(parts, key) ?? evacuation),',
        replace: 'mark: level < replaySince.statusOverrides && (statusOverrideOf(parts, key) ?? evacuation),',
      },
    ],
    seeds: 100,
    expect: ['marks'],
  },
  {
    name: 'suspect-for-ever',
    plants: 'Instances stay SUSPECT for a minute longer than the hold time.',
    why: 'Eureka’s self-preservation has no time limit, so dead instances stay listed.',
    edits: [
      {
        file: 'src/core/machine/leases/expiry.ts',
        find: 'if (lease === undefined || lease.deadline > clock ||',
        replace: 'if (lease === undefined || lease.deadline + (lease.ofMachine ? 60_000 : 0) > clock ||',
      },
    ],
    seeds: 30,
    expect: ['guards', 'leases'],
  },
  {
    name: 'hold-is-a-clients-lease-after-restart',
    plants: 'A restarted member treats self-preservation leases as client leases.',
    why: 'The lease’s owner is not loaded from disk, so a hold ends differently on restarted members.',
    edits: [{ file: 'src/storage/records.ts', find: 'ofMachine: record.ofMachine,', replace: 'ofMachine: false,' }],
    seeds: 60,
  },
  {
    name: 'suspects-counted-as-alive',
    plants: 'Self-preservation counts SUSPECT instances as alive.',
    why: 'The held instances make the service look recovered, so they are released after one window.',
    edits: [
      {
        file: 'src/core/machine/registry/services.ts',
        find: 'hasRecovered(this.settings.guard, this.alive,',
        replace: 'hasRecovered(this.settings.guard, this.listed,',
      },
    ],
    seeds: 60,
    expect: ['guards'],
  },
  {
    name: 'registered-again-and-still-remembered',
    plants: 'An instance is still remembered as expired after it has registered again.',
    why: 'Self-preservation then counts the instance twice, and can overwrite it with its old record.',
    edits: [{ file: 'src/core/machine/commands/register.ts', find: '  clearExpiryRecord(parts, key);\n', replace: '' }],
    seeds: 30,
    expect: ['guards'],
  },
  {
    name: 'health-of-another-registration',
    plants: 'A health check result is applied to an instance that has since registered again.',
    why: 'As with Consul’s checks, which are keyed by name, a dead instance’s result is applied to its successor.',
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
    why: 'A successful check of an instance that cannot reach the store makes it look registered, although its lease is about to end.',
    edits: [
      {
        file: 'src/core/machine/registry/instance-json.ts',
        find: 'if (isHeld(instance) || isHeldOnLostHost(instance) || healthOf(instance) === health) return undefined;',
        replace: 'if (healthOf(instance) === health) return undefined;',
      },
    ],
    seeds: 0,
    unit: {
      test: 'test/core/machine/registry/self-preservation.medium.test.ts',
      because: 'simulated checks too rarely name the internal lease of a held instance',
    },
  },
  {
    name: 'failing-made-suspect',
    plants: 'Self-preservation lists a FAILING instance as SUSPECT, which counts as usable.',
    why: 'A past bug: self-preservation put an instance back in service after its check had failed.',
    edits: [
      {
        file: 'src/core/machine/registry/instance-json.ts',
        find: "if (healthOf(held) === 'FAILING') return instanceBytes(held);",
        replace: '',
      },
      // Most simulated instances fail without having passed, and this rule would keep those FAILING.
      {
        file: 'src/core/machine/registry/instance-json.ts',
        find: "hasPassed(held) ? 'SUSPECT'",
        replace: "healthOf(held) !== 'UNCHECKED' ? 'SUSPECT'",
      },
    ],
    seeds: 180,
    expect: ['healths'],
  },
  {
    name: 'checksum-of-names-alone',
    plants: 'The checksum of a list of instances does not cover their revisions.',
    why: 'Without revisions, the checksum proves which instances a client has, but not which versions.',
    edits: [
      {
        file: 'src/base/registry/instance-checksum.ts',
        find: 'instanceShare(name: string, revision: number): number {',
        replace: 'instanceShare(name: string, _revision: number, revision = 0): number {',
      },
    ],
    seeds: 20,
    expect: ['selections'],
  },
  {
    name: 'leaving-the-selection-untold',
    plants: 'A watch is not notified when an instance stops matching its selector.',
    why: 'As in a Kubernetes watch with a field selector, an object that stops matching must be reported as deleted.',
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
    why: 'As in Kubernetes, a resumed watch that does not know its client’s state cannot report instances that leave the selection.',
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
    plants: 'A drain completes before its subscribers have acknowledged the change.',
    why: 'Like an AWS load balancer without a deregistration delay: consumers still call the instance being stopped.',
    edits: [
      {
        file: 'src/replica/drains.ts',
        find: 'known.acknowledged === known.subscribers &&',
        replace: '',
      },
    ],
    seeds: 20,
    expect: ['drains'],
  },
  {
    name: 'drain-asks-own-member-only',
    plants: 'A drain waits only for the subscribers of the member that received the request.',
    why: 'Watch streams are not replicated state, so a member must query its peers to learn about theirs.',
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
    plants: 'An acknowledgment of an earlier change completes a drain.',
    why: 'An earlier acknowledgment does not show that the subscriber has seen this change.',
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
    why: 'A consumer whose stream broke is usually reconnecting to another member.',
    edits: [
      {
        file: 'src/replica/watch/subscribers.ts',
        find: '    watch.endedAt = this.now();\n',
        replace: '    watch.endedAt = this.now() - limits.subscriberReturnMs;\n',
      },
    ],
    seeds: 150,
    with: ['discovery'],
    expect: ['drains'],
  },
  {
    name: 'subscribers-of-lost-member-forgotten',
    plants: 'A drain does not wait for the subscribers of a member that was killed.',
    why: 'A past bug: a member that restarts quickly has forgotten its subscribers, and reports that there are none.',
    edits: [
      {
        file: 'src/replica/drains.ts',
        find: 'return loss !== undefined && now - loss.since < limits.subscriberReturnMs;',
        replace: 'return loss !== undefined && now - loss.since < 0;',
      },
    ],
    seeds: 0,
    unit: {
      test: 'test/replica/drains.medium.test.ts',
      because: 'a drain must finish between the restart and the return of a subscriber, which too few seeds reach',
    },
  },
  {
    name: 'subscribers-of-removed-member-forgotten',
    plants: 'A drain does not wait for the subscribers of a member that was just removed.',
    why: 'A past bug: the clients of a recently removed member are still reconnecting to other members.',
    edits: [
      {
        file: 'src/replica/drains.ts',
        find: '    return [...present, ...this.former.keys()];\n',
        replace: '    return present;\n',
      },
    ],
    seeds: 0,
    unit: {
      test: 'test/replica/drains.medium.test.ts',
      because: 'a drain must finish between the removal and the return of a subscriber, which too few seeds reach',
    },
  },
  {
    name: 'connected-counts-as-checking',
    plants: 'Health checks are left to any connected member, even one that is cut off from the leader.',
    why: 'Version 0.4.0 did this, so one broken link left a third of the instances unchecked.',
    edits: [
      {
        file: 'src/replica/monitor/monitors.ts',
        find: 'return fitness?.isActive === true && fitness.takesWork;',
        replace: 'return fitness !== undefined && !this.hasSteppedAside(peer);',
      },
    ],
    seeds: 20,
    expect: ['coverage'],
  },
  {
    name: 'probes-while-catching-up',
    plants: 'A member runs health checks as soon as it has a leader.',
    why: 'Version 0.7.0 did this, so a restarted member probed removed instances and failed healthy ones.',
    edits: [
      {
        file: 'src/server/registry/checks/health-checks.ts',
        find: 'const mayAct = () => this.isReady();',
        replace: 'const mayAct = () => replica.status().leader !== undefined;',
      },
      {
        file: 'src/server/registry/checks/health-checks.ts',
        find: 'isPaused: () => !this.isReady(),',
        replace: 'isPaused: () => replica.status().leader === undefined,',
      },
    ],
    seeds: 20,
    expect: ['old state'],
  },
  {
    name: 'current-without-a-leader',
    plants: 'A member stays current while it has no leader, since it learns of no entries that it lacks.',
    why: 'Its state ages during a partition, and only a read barrier shows by how much.',
    edits: [
      {
        file: 'src/replica/monitor/recency.ts',
        find: 'Math.min(this.ledAt, reported.oldestAt, committed.oldestAt)',
        replace: 'Math.min(reported.oldestAt, committed.oldestAt)',
      },
    ],
    seeds: 60,
    expect: ['old state'],
  },
  {
    name: 'probes-after-a-pause',
    plants: 'A probe that is due starts without asking whether the member is still current.',
    why: 'The timers of a paused process all fire when it resumes, before its work is reassigned.',
    edits: [
      {
        file: 'src/probes/check-loop.ts',
        find: '(this.options.isPaused?.() ? this.skip() : this.attempt())',
        replace: 'this.attempt()',
      },
    ],
    seeds: 150,
    expect: ['old state'],
  },
];
