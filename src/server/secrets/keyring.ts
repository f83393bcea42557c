import { QuorateError } from '../../base/errors.js';
import type { Machine } from '../../core/machine/machine.js';
import type { ConfigVersion } from '../../core/model/config-keys.js';
import { dataKeyRecord, isSameMaster, isSecret, type MasterKeyId, type WrappedKey } from '../../core/model/secret.js';
import { DataKey, keyNumberOf, type MasterKey } from './cipher.js';
import { type KeyFile, readKeyFile } from './key-file.js';

export type StoredContent = Pick<ConfigVersion, 'namespace' | 'key' | 'value' | 'sha256'>;

/** The keys of one member. Its file is read whenever a master key is needed, which is seldom: so a new one takes no restart. It checks no rights. */
export class Keyring {
  /** By the key of their record. */
  private readonly unwrapped = new Map<string, DataKey>();

  constructor(
    private readonly replica: { readonly machine: Machine },
    private readonly file?: string,
  ) {}

  readFile(): Omit<KeyFile, 'text'> {
    return this.file === undefined ? { keys: [], problem: 'it has no key file' } : readKeyFile(this.file);
  }

  /** @throws QuorateError MASTER_KEY_MISSING */
  master(wanted: MasterKeyId): MasterKey {
    const found = this.readFile().keys.find(({ id }) => isSameMaster(id, wanted));
    if (found) return found;
    throw new QuorateError(
      'MASTER_KEY_MISSING',
      `this member does not have the master key ${wanted.name}: "quorate secrets status" says why`,
      { name: wanted.name },
    );
  }

  /** @throws QuorateError MASTER_KEY_MISSING, SECRET_DAMAGED */
  dataKey(record: WrappedKey): DataKey {
    const known = this.unwrapped.get(dataKeyRecord(record));
    if (known) return known;
    const bytes = this.master(record.master).unwrap(record);
    if (!bytes) throw new QuorateError('SECRET_DAMAGED', `data key ${record.number} of ${record.namespace} is damaged`);
    const key = new DataKey(record.number, bytes);
    this.unwrapped.set(dataKeyRecord(record), key);
    return key;
  }

  /** The value as it was published, of a secret or of any other content. @throws QuorateError MASTER_KEY_MISSING, SECRET_DAMAGED */
  open(content: StoredContent): Uint8Array {
    const { namespace, key, value } = content;
    if (!isSecret(content)) return value;
    const record = this.replica.machine.secrets.dataKey({ namespace, number: keyNumberOf(value) });
    const opened = record && this.dataKey(record).open(`${namespace}/${key}`, value);
    if (opened) return opened;
    const sentence = `the secret ${namespace}/${key} is damaged, or its data key is lost: publish it again`;
    throw new QuorateError('SECRET_DAMAGED', sentence, { namespace, key });
  }
}
