/** Reads whose data a directory holds, without opening the database or reading the data itself. */

import { ERA_RECORD, type Era, noEra } from '../../core/model/era.js';
import type { Membership } from '../../core/raft/types.js';
import { decodeIdentity, decodeSnapshotRecord, decodeStoredMeta, eraIn } from '../../storage/records.js';
import { generationKey, keyAfter, keys, Prefix, RecordKind, stateKey } from '../../storage/schema.js';
import type { Identity } from '../../storage/store.js';
import * as wire from '../../wire/proto/gen/internal.js';
import { forEachRecord } from './contents.js';
import { ReadableFiles } from './readable-files.js';

export interface Label {
  /** False if the member has never taken part in Raft. */
  readonly isUsed: boolean;
  readonly identity?: Identity | undefined;
  /** Undefined if it has applied nothing. */
  readonly applied?: { readonly index: number; readonly membership: Membership; readonly era: Era };
}

/** Returns undefined if the directory is damaged, which its member reports. */
export async function readLabel(directory: string): Promise<Label | undefined> {
  const files = await ReadableFiles.read(directory);
  if (!files.isDatabase) return { isUsed: false };
  if (files.files.some(({ problem }) => problem !== undefined)) return undefined;
  const read = async <T>(key: Buffer, decode: (value: Buffer, key: Buffer) => T): Promise<T | undefined> => {
    let found: T | undefined;
    await forEachRecord(files, key, keyAfter(key), [], (_key, value) => {
      found = decode(value, key);
    });
    return found;
  };
  const generation = (await read(keys.generation, (value) => wire.Generation.decode(value).number)) ?? 1;
  const state = await read(stateKey(generation), decodeStoredMeta);
  const identity = await read(keys.identity, decodeIdentity);
  if (!state) return { identity, isUsed: (await read(keys.hardState, () => true)) ?? false };
  const eraKey = Buffer.concat([
    generationKey(Prefix.machine, generation),
    Buffer.of(RecordKind.named),
    Buffer.from(ERA_RECORD),
  ]);
  const era = await read(eraKey, (value, key) => eraIn(decodeSnapshotRecord(key, value)));
  return {
    identity,
    isUsed: true,
    applied: { index: state.appliedIndex, membership: state.membership, era: era ?? noEra },
  };
}
