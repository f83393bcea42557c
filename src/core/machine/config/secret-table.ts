import { decodeJson } from '../../../base/bytes.js';
import { type Key, revision as revisionOf } from '../../../base/ids.js';
import { prefixEnd } from '../../../base/ranges.js';
import {
  DATA_KEY_ROOT,
  type DataKeyName,
  dataKeyPrefix,
  dataKeyRecord,
  isSecret,
  MASTER_KEY_RECORD,
  type MasterKeyId,
  type WrappedKey,
} from '../../model/secret.js';
import type { KeySpace } from '../kv/key-space.js';
import { eachKey } from '../kv/range.js';
import { configVersion } from './config-view.js';
import type { DocumentVersions } from './document-versions.js';

/** Looks up secrets and their encryption keys. Key records are deleted only with their namespace. */
export class SecretTable {
  constructor(
    private readonly keys: KeySpace,
    private readonly documents: DocumentVersions,
  ) {}

  /** The master key that wraps new data keys, or undefined if none has been selected yet. */
  get master(): MasterKeyId | undefined {
    return this.read(MASTER_KEY_RECORD);
  }

  /** The revision at which the master key was last selected, or 0. */
  get masterRevision(): number {
    return this.keys.index.get(MASTER_KEY_RECORD)?.modRevision ?? 0;
  }

  dataKey(name: DataKeyName): WrappedKey | undefined {
    return this.read(dataKeyRecord(name));
  }

  /** Like dataKey, for a secret that was written at a revision. Until a compaction, its key may be a deleted one. */
  dataKeyAt(name: DataKeyName, revision: number | undefined): WrappedKey | undefined {
    const entry = this.keys.index.get(dataKeyRecord(name));
    if (!entry || revision === undefined || revision >= entry.lastDeletion) return this.dataKey(name);
    const record = this.keys.at(entry, revisionOf(entry.lastDeletion - 1));
    return record && decodeJson(record.value);
  }

  /** Returns the revision at which the namespace got its first data key, or Infinity if it has none. */
  usedSince(namespace: string): number {
    const [first] = this.keysBelow(dataKeyPrefix(namespace));
    return (first && this.keys.index.get(first)?.createRevision) || Number.POSITIVE_INFINITY;
  }

  newestDataKey(namespace: string): WrappedKey | undefined {
    const key = this.keysBelow(dataKeyPrefix(namespace)).at(-1);
    return key && this.read(key);
  }

  dataKeys(): WrappedKey[] {
    return this.keysBelow(DATA_KEY_ROOT).flatMap((key) => this.read<WrappedKey>(key) ?? []);
  }

  /** Returns true if the namespace has a data key. Called for every publication, so it consults only the index. */
  areUsedIn(namespace: string): boolean {
    return this.keys.index.get(MASTER_KEY_RECORD) !== undefined && this.keysBelow(dataKeyPrefix(namespace)).length > 0;
  }

  /** Returns true if the document's stable version, or a newer canary version, is a secret. */
  has(namespace: string, key: string): boolean {
    if (!this.areUsedIn(namespace)) return false;
    const { keys, documents } = this;
    const versions = new Set([documents.stableVersion(namespace, key), documents.lastVersion(namespace, key)]);
    return [...versions].some((version) => isSecret(configVersion(keys, namespace, key, version)));
  }

  private keysBelow(prefix: Key): Key[] {
    const found: Key[] = [];
    eachKey(this.keys, prefix, prefixEnd(prefix), (key, { live }) => !live || found.push(key) > 0);
    return found;
  }

  private read<Record>(key: Key): Record | undefined {
    const entry = this.keys.index.get(key);
    return entry?.live ? decodeJson(this.keys.newest(entry).value) : undefined;
  }
}
