/** One region's cluster: three real replicas, each in its own zone, on in-memory disks and a virtual clock. */
import { Readable } from 'node:stream';
import { present } from '../../../src/base/assert.js';
import type { ClusterId, LeaseId } from '../../../src/base/ids.js';
import type { Vitals } from '../../../src/base/registry/condition.js';
import type { HasOrigin } from '../../../src/base/registry/origin.js';
import type { Command } from '../../../src/core/machine/commands/all.js';
import type { Result } from '../../../src/core/machine/types.js';
import { type Era, restoredEra } from '../../../src/core/model/era.js';
import { restoreInto } from '../../../src/member/backup/restore.js';
import { snapshotRecords } from '../../../src/member/backup/snapshot-records.js';
import { decodeStoredMeta, type StoredMeta } from '../../../src/storage/records.js';
import { RecordKind } from '../../../src/storage/schema.js';
import { range, text } from '../../core/machine/builders.js';
import type { MemoryCluster, TestMember } from '../../replica/harness.js';
import { MemoryStore } from '../../support/memory-store.js';

export interface Listed extends Vitals, HasOrigin {
  readonly id: string;
  readonly lease: LeaseId;
  readonly weight: number;
  readonly version: string;
}

interface Backup {
  readonly bytes: Buffer;
  readonly state: StoredMeta;
  readonly era: Era;
}

export const zones = [1, 2, 3];
const requestMs = 1_000;

export class Site {
  /** The zone that reaches no other. */
  cutZone: number | undefined;
  /** When a zone was last cut off. */
  partitionedAt = Number.NEGATIVE_INFINITY;
  restores = 0;
  private backup: Backup | undefined;

  constructor(readonly cluster: MemoryCluster) {}

  get now(): number {
    return this.cluster.now;
  }

  connects(zone: number, other: number): boolean {
    return (zone === this.cutZone) === (other === this.cutZone);
  }

  /** The members that answer stale reads from a zone. Like Call.readAt, this leaves out those that are behind. */
  answering(zone: number): TestMember[] {
    return this.cluster.running.filter(({ id, running }) => this.connects(zone, id) && !running.isBehind);
  }

  /** The leader, if it has a quorum. */
  get leader(): TestMember | undefined {
    const { leader } = this.cluster;
    return leader && this.answering(leader.id).length >= 2 ? leader : undefined;
  }

  /** Sends a command. Without a quorum it waits in a member, and may be applied long after its caller has given up. */
  send(zone: number, command: Command, done: (result: Result) => void = () => {}): void {
    this.answering(zone)[0]?.running.submit(command, '', this.now + requestMs, (_error, outcome) => {
      if (outcome) done(outcome.result);
    });
  }

  cut(zone: number): void {
    this.cutZone = zone;
    this.cluster.isolate(this.cluster.member(zone));
  }

  heal(): void {
    this.cutZone = undefined;
    this.cluster.heal();
  }

  async startAll(): Promise<void> {
    for (const member of this.cluster.members) if (!member.replica) await member.start();
  }

  async saveBackup(): Promise<void> {
    const replica = this.leader?.running;
    if (!replica) return;
    const opening = replica.openSnapshot();
    // The state machine's writes wait for a tick.
    await this.cluster.tick(2);
    const snapshot = await this.cluster.during(opening);
    const bytes = Buffer.concat(await Readable.from(snapshot.chunks('file')).toArray());
    await snapshot.close();
    for await (const records of snapshotRecords(Readable.from([bytes])))
      for (const { key, value } of records)
        if (key[0] === RecordKind.state)
          this.backup = { bytes, state: decodeStoredMeta(value), era: replica.machine.era };
  }

  async restore(): Promise<void> {
    const { cluster } = this;
    const { bytes, state, era } = present(this.backup, 'there is a backup');
    const start = { state, era: restoredEra(era, ++this.restores, false) };
    for (const member of cluster.members) {
      await member.crash();
      member.loseData();
      const store = new MemoryStore(member.disk, { onFatal: () => {}, now: () => 0, knownLevel: member.knownLevel });
      await cluster.during(
        store.open({ clusterId: 77 as ClusterId, memberId: member.id, memberName: `n${member.id}` }),
      );
      await cluster.during(restoreInto(store, Readable.from([bytes]), start));
      await cluster.during(store.close());
    }
    await this.startAll();
  }
}

export function listOf({ running }: TestMember): Listed[] {
  const { items } = running.machine.range(range('/quorate/registry/', '/quorate/registry0'));
  return items.map(({ value, lease }) => ({
    status: 'UP',
    weight: 100,
    version: '',
    ...JSON.parse(text(value)),
    lease,
  }));
}
