/**
 * Checks at the end that all members have byte-identical Raft snapshots, and that each state machine in memory matches
 * its disk.
 */
import type { Key, Revision } from '../../../src/base/ids.js';
import { StateMachine } from '../../../src/core/machine/state-machine.js';
import { hashOf } from '../hash.js';
import type { SimMember } from '../members.js';
import type { World } from '../world.js';
import { everything } from './linearizable.js';

const maxAttempts = 2_000;
const betweenMs = 5;

export class SnapshotChecker {
  constructor(private readonly world: World) {}

  /** @param members must have applied and persisted the same entries */
  async check(members: readonly SimMember[]): Promise<void> {
    // Reading a slow disk could take longer than any gap between two entries.
    for (const { platter } of members) platter.readsAtOnce = true;
    // Leases keep generating entries, so retry if anything was applied during the comparison.
    for (let tries = 0; tries < maxAttempts; tries++) {
      const commonIndex = commonIndexOf(members);
      if (commonIndex !== undefined && (await this.compare(members, () => commonIndexOf(members) === commonIndex)))
        return;
      await new Promise<void>((resolve) => this.world.after(betweenMs, this.world.always, resolve));
    }
    this.world.violated('images', 'the members never stayed idle long enough for a comparison');
  }

  /** Returns false if an entry was applied meanwhile, which invalidates the comparison. */
  private async compare(members: readonly SimMember[], still: () => boolean): Promise<boolean> {
    let first: { readonly member: SimMember; readonly hash: string } | undefined;
    for (const member of members) {
      const { store, replica } = member;
      if (!store || !replica || replica.machine.appliedIndex === 0) continue;
      const snapshot = await store.openSnapshot();
      const hash = await snapshot.hash();
      await snapshot.close();
      const asOnDisk = await isAsOnDisk(member);
      if (!still()) return false;
      if (!first) first = { member, hash };
      else if (first.hash !== hash)
        this.world.violated('images', `the snapshots of members ${first.member.id} and ${member.id} differ`);
      if (!asOnDisk) this.world.violated('images', `the in-memory state of member ${member.id} differs from its disk`);
    }
    return true;
  }
}

/** Returns the index that all members have applied and persisted, or undefined if they differ. */
function commonIndexOf(members: readonly SimMember[]): number | undefined {
  const indexes = new Set<number>();
  for (const { store, replica } of members)
    if (store && replica) indexes.add(replica.machine.appliedIndex).add(store.chainIndex);
  return indexes.size > 1 ? undefined : ([...indexes][0] ?? 0);
}

async function isAsOnDisk(member: SimMember): Promise<boolean> {
  const { store, replica } = member;
  if (!store || !replica) return true;
  const loaded = new StateMachine({ reader: store, cacheBytes: 0 });
  await store.loadMachine((record) => loaded.load(record));
  const { machine } = replica;
  loaded.finishLoad({
    appliedIndex: machine.appliedIndex,
    appliedTerm: replica.status().term,
    revision: machine.revision,
    compactedRevision: machine.compactedRevision,
    compactionCursor: undefined,
    clock: machine.clock,
    level: machine.level,
  });
  return hashOf(contents(machine, member)) === hashOf(contents(loaded, member));
}

/** The observable state of a state machine. */
function contents(machine: StateMachine, member: SimMember): unknown {
  return [
    machine.range({ ...everything, key: '' as Key, end: '\0' as Key, revision: 0 as Revision }).items,
    machine.floors.all(),
    machine.graveyard.lastDeletionIn('k' as Key, 'l' as Key),
    machine.leaseIds().map((id) => [id, machine.lease(id)]),
    (member.replica?.members ?? []).map(({ id }) => machine.originState(id)),
  ];
}
