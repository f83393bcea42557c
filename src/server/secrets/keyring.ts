import { RecentMap } from '../../base/collections/recent-map.js';
import { QuorateError } from '../../base/errors.js';
import type { StateMachine } from '../../core/machine/state-machine.js';
import type { ConfigVersion } from '../../core/model/config-keys.js';
import { isSameMaster, isSecret, type MasterKeyId, type WrappedKey } from '../../core/model/secret.js';
import { DataKey, keyNumberOf, type MasterKey } from './cipher.js';
import { type KeyFile, readKeyFile } from './key-file.js';

export type StoredContent = Pick<ConfigVersion, 'namespace' | 'key' | 'value' | 'sha256'> & {
  readonly revision?: number;
};

/** The master key of a temporary cluster, which needs no `secrets use`. */
export interface TemporaryKey {
  readonly name: string;
  use(master: MasterKeyId): Promise<void>;
}

const maxCachedKeys = 1_024;

/**
 * A member's encryption keys. The key file is read whenever a master key is needed, which is rare, so adding a key
 * needs no restart. Callers must check permissions.
 */
export class Keyring {
  /** Cache of unwrapped data keys, by their wrapped form: a removed namespace can come back with the same numbers. */
  private readonly unwrapped = new RecentMap<string, DataKey>(maxCachedKeys);

  constructor(
    private readonly replica: { readonly machine: StateMachine },
    private readonly file?: string,
    private readonly temporary?: TemporaryKey,
  ) {}

  readFile(): Omit<KeyFile, 'text'> {
    return this.file === undefined ? { keys: [], problem: 'no key file is configured' } : readKeyFile(this.file);
  }

  /** Returns the key that a temporary cluster uses unless `secrets use` has chosen another. */
  temporaryMaster(): MasterKeyId | undefined {
    const name = this.temporary?.name;
    return name ? this.readFile().keys.find(({ id }) => id.name === name)?.id : undefined;
  }

  /** Called for the first secret. At the start, it would add a revision and a timeline entry to every test's cluster. */
  async useTemporaryMaster(): Promise<void> {
    const master = this.replica.machine.secrets.master ? undefined : this.temporaryMaster();
    if (master) await this.temporary?.use(master);
  }

  /** @throws QuorateError MASTER_KEY_MISSING */
  master(wanted: MasterKeyId): MasterKey {
    const found = this.readFile().keys.find(({ id }) => isSameMaster(id, wanted));
    if (found) return found;
    throw new QuorateError(
      'MASTER_KEY_MISSING',
      `this member does not have master key ${wanted.name}; run "quorate secrets status" for details`,
      { name: wanted.name },
    );
  }

  /** @throws QuorateError MASTER_KEY_MISSING, SECRET_DAMAGED */
  dataKey(record: WrappedKey): DataKey {
    const known = this.unwrapped.get(record.wrapped);
    if (known) return known;
    const bytes = this.master(record.master).unwrap(record);
    if (!bytes)
      throw new QuorateError('SECRET_DAMAGED', `data key ${record.number} of namespace ${record.namespace} is corrupt`);
    const key = new DataKey(record.number, bytes);
    this.unwrapped.set(record.wrapped, key);
    return key;
  }

  /**
   * Returns the value as published, decrypting it if it is a secret.
   * @throws QuorateError MASTER_KEY_MISSING, SECRET_DAMAGED
   */
  open(content: StoredContent): Uint8Array {
    const { namespace, key, value } = content;
    if (!isSecret(content)) return value;
    const record = this.replica.machine.secrets.dataKeyAt({ namespace, number: keyNumberOf(value) }, content.revision);
    const opened = record && this.dataKey(record).open(`${namespace}/${key}`, value);
    if (opened) return opened;
    const message = `secret ${namespace}/${key} is corrupt or its data key is lost; publish it again`;
    throw new QuorateError('SECRET_DAMAGED', message, { namespace, key });
  }
}
