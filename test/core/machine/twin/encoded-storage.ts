/** In-memory storage that holds the bytes which a member writes to LevelDB, and loads them with the same codec. */
import { present } from '../../../../src/base/assert.js';
import type { StateMachine } from '../../../../src/core/machine/state-machine.js';
import type { ApplyResult, VersionReader, VersionRef } from '../../../../src/core/machine/types.js';
import type { KeyVersion } from '../../../../src/core/model/key-version.js';
import { BatchEncoder } from '../../../../src/storage/batch-encoder.js';
import { EMPTY_CHAIN } from '../../../../src/storage/chain.js';
import { checkedValue, decodeSnapshotRecord, decodeStoredMeta } from '../../../../src/storage/records.js';
import { stateKey, versionKey } from '../../../../src/storage/schema.js';

/** A put, or without a value a delete. The bytes are in Latin-1, so that they sort and compare as strings. */
export interface EncodedWrite {
  readonly key: string;
  readonly value: string | undefined;
}

const membership = { voters: [], outgoing: [], learners: [] };
const state = stateKey(0).toString('latin1');
const encoder = new BatchEncoder();

/** Returns the entry's records, followed by the state record. */
export function encode({ writes, meta }: Pick<ApplyResult, 'writes' | 'meta'>): EncodedWrite[] {
  const encoded: EncodedWrite[] = [];
  const add = (key: Buffer, value?: Buffer): void => {
    encoded.push({ key: key.toString('latin1'), value: value?.toString('latin1') });
  };
  // The encoder asserts that it drops no more versions than exist, which `store` checks one by one.
  encoder.reset(0, { ...meta, membership, chainHash: EMPTY_CHAIN, versions: writes.length });
  encoder.applied({ put: add, del: add, length: 0 }, [{ writes, meta, membership }]);
  return encoded;
}

export class EncodedStorage implements VersionReader {
  private readonly records = new Map<string, string>();
  /** Key versions are immutable and make up most records, so each is decoded only once. */
  private readonly versions = new Map<string, KeyVersion>();

  store(applied: Pick<ApplyResult, 'writes' | 'meta'>): void {
    for (const [at, { key, value }] of encode(applied).entries()) {
      const kind = applied.writes[at]?.kind;
      if (kind === 'dropVersion' && !this.versions.delete(key)) throw new Error('a missing version was dropped');
      if (value === undefined) this.records.delete(key);
      else this.records.set(key, value);
      const record = kind === 'version' ? decodeSnapshotRecord(...this.bytesOf(key)) : undefined;
      if (record?.kind === 'version') this.versions.set(key, record.version);
    }
  }

  read({ revision, sub }: VersionRef): KeyVersion {
    const key = versionKey(0, revision, sub).toString('latin1');
    return present(this.versions.get(key), `version ${revision}.${sub} is stored`);
  }

  /** Loads a new state machine, as a member does when it starts or installs a Raft snapshot. */
  loadInto(machine: StateMachine): StateMachine {
    for (const key of [...this.records.keys()].sort()) {
      const version = this.versions.get(key);
      if (version) machine.load({ kind: 'version', version });
      else if (key !== state) machine.load(decodeSnapshotRecord(...this.bytesOf(key)));
    }
    machine.finishLoad(this.records.has(state) ? decodeStoredMeta(this.bytesOf(state)[1]) : undefined);
    return machine;
  }

  private bytesOf(name: string): [key: Buffer, value: Buffer] {
    const key = Buffer.from(name, 'latin1');
    return [key, checkedValue(key, Buffer.from(present(this.records.get(name), 'the record is stored'), 'latin1'))];
  }
}
