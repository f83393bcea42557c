/** Manages the keys that encrypt secrets (see docs/guides/secrets.md). */
import { type RotateDataKeyResponse, type SecretStatusResponse, secretService } from '../../wire/proto/gen/quorate.js';
import type { Connection } from '../connection/connection.js';
import type { CallOptions } from '../options.js';

/** The status of one master key across the cluster. */
export interface MasterKeyStatus {
  readonly name: string;
  /** Distinguishes different keys that have the same name. */
  readonly fingerprint: string;
  /** True if this key wraps new data keys. */
  readonly inUse: boolean;
  /** The number of data keys that this key wraps. If it wraps none and is not in use, only older backups need it. */
  readonly dataKeys: number;
  /** Members that lack this key or did not respond. */
  readonly missingOn: readonly string[];
}

/** The status of the cluster's master keys. */
export interface SecretsStatus {
  readonly keys: readonly MasterKeyStatus[];
  /** One message for each member that did not respond or cannot read its key file. */
  readonly problems: readonly string[];
}

/**
 * Manages the keys that encrypt secrets. Available as `quorate.secrets`. Requires the `admin` permission. To store a
 * secret, use `config.put(name, value, { secret: true })`.
 */
export class SecretsClient {
  /** @internal Created by `connect()`. */
  constructor(private readonly connection: Connection) {}

  /** Reports which master keys the members have and which are still needed. */
  async status(options?: CallOptions): Promise<SecretsStatus> {
    return this.connection.unary(procedures.status, {}, options);
  }

  /**
   * Rewraps all data keys with this master key and uses it for future data keys.
   * @throws QuorateError NO_MASTER_KEY unless every member has the key
   */
  async use(name: string, options?: CallOptions): Promise<SecretsStatus> {
    return this.connection.unary(procedures.use, { name }, options);
  }

  /** Creates a new data key for a namespace's future secrets, and returns its number. */
  async rotate(namespace: string, options?: CallOptions): Promise<number> {
    return this.connection.unary(procedures.rotate, { namespace, requestId: this.connection.nextRequestId() }, options);
  }
}

function statusOf({ keys, problems }: SecretStatusResponse): SecretsStatus {
  return {
    keys: keys.map(({ name, fingerprint, inUse, dataKeys, missingOn }) => ({
      name,
      fingerprint,
      inUse,
      dataKeys,
      missingOn,
    })),
    problems,
  };
}

const procedures = {
  status: { method: secretService.status, convert: statusOf },
  use: { method: secretService.useMasterKey, writes: true, convert: statusOf },
  rotate: { method: secretService.rotateDataKey, convert: ({ number }: RotateDataKeyResponse) => number },
};
