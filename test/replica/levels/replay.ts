/** Applies a log as a member would and returns hashes of the resulting disk writes and Raft snapshot. */
import type { ClusterId, MemberId } from '../../../src/base/ids.js';
import { StateMachine } from '../../../src/core/machine/state-machine.js';
import type { Entry } from '../../../src/core/raft/types.js';
import { decodeBatch } from '../../../src/replica/codec/batch-codec.js';
import { membershipCodec, noMembers } from '../../../src/wire/proto/membership.js';
import { MemoryDisk, MemoryStore } from '../../support/memory-store.js';

export interface Replayed {
  /** The chain hash of all writes, sampled at regular log indexes. */
  readonly hashes: readonly (readonly [index: number, hash: string])[];
  /** The SHA-256 of the final Raft snapshot. */
  readonly image: string;
}

export const hashEvery = 25;

export function fail(error: unknown): never {
  throw error;
}

export async function replay(
  log: AsyncIterable<Entry> | Iterable<Entry>,
  onMachine?: (machine: StateMachine) => void,
): Promise<Replayed> {
  const store = new MemoryStore(new MemoryDisk(), { onFatal: fail, now: () => 1 });
  await store.open({ clusterId: 1 as ClusterId, memberId: 1 as MemberId, memberName: 'n1' });
  const machine = new StateMachine({ reader: store, cacheBytes: 0 });
  machine.finishLoad(undefined);
  onMachine?.(machine);
  const hashes: [number, string][] = [];
  let membership = noMembers;
  for await (const entry of log) {
    if (entry.kind === 'membership') membership = membershipCodec.decode(entry.data);
    const { writes, meta } = machine.apply(decodeBatch(entry), () => false);
    const batch = { entries: [entry], hardState: undefined, syncHardState: false };
    await new Promise<void>((done) => store.write({ ...batch, applied: [{ writes, meta, membership }] }, done));
    machine.persisted(entry.index);
    if (entry.index % hashEvery === 0) hashes.push([entry.index, store.chainHash]);
  }
  const image = await store.openSnapshot();
  const hash = await image.hash();
  await image.close();
  await store.close();
  return { hashes, image: hash };
}
