/** The keys that seal secrets (docs/guides/secrets.md). */
import { type RotateDataKeyResponse, type SecretStatusResponse, secretService } from '../wire/proto/gen/quorate.js';
import type { Connection } from './connection.js';
import type { CallOptions } from './options.js';

export interface MasterKeyStatus {
  readonly name: string;
  /** Tells two keys of one name apart. */
  readonly fingerprint: string;
  /** It wraps new data keys. */
  readonly inUse: boolean;
  /** How many it wraps. With none, and not in use, only older snapshots need it. */
  readonly dataKeys: number;
  /** Members that do not have it, or are silent. */
  readonly missingOn: readonly string[];
}

export interface SecretsStatus {
  readonly keys: readonly MasterKeyStatus[];
  /** A sentence for each member that is silent, or cannot read its key file. */
  readonly problems: readonly string[];
}

/** `quorate.secrets`, for administrators. Secrets themselves are documents: `config.put(name, value, { secret: true })`. */
export class SecretsClient {
  /** Made by connect(). */
  constructor(private readonly connection: Connection) {}

  async status(options?: CallOptions): Promise<SecretsStatus> {
    return this.connection.unary(procedures.status, {}, options);
  }

  /** Has this master key wrap all data keys. @throws QuorateError NO_MASTER_KEY unless every member has it */
  async use(name: string, options?: CallOptions): Promise<SecretsStatus> {
    return this.connection.unary(procedures.use, { name }, options);
  }

  /** Gives a namespace a new data key for what is published from now on, and returns its number. */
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
  use: { method: secretService.useMasterKey, convert: statusOf },
  rotate: { method: secretService.rotateDataKey, convert: ({ number }: RotateDataKeyResponse) => number },
};
