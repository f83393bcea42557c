/** Writes imported keys to the cluster in order, batching many keys into each message. */
import type { BulkRefusal, BulkWriter, QuorateClient } from '../../client/index.js';
import { CommandError } from '../exit-codes.js';
import { shown } from './key-range.js';
import { leaseHex } from './leases.js';
import type { Put } from './ledger.js';
import { quotaError } from './quota-error.js';

export class BulkWrites {
  private readonly bulk: BulkWriter;
  private refused: BulkRefusal | undefined;

  constructor(client: QuorateClient) {
    this.bulk = client.bulk({
      onRefused: (refusal) => {
        this.refused ??= refusal;
      },
    });
  }

  /**
   * Returns the cluster's revision once all keys are written.
   * @throws CommandError if the cluster rejects one
   */
  async write(puts: readonly Put[]): Promise<number> {
    for (const { key, value, lease } of puts) {
      if (this.refused) break;
      const options = lease === '0' ? undefined : { lease: leaseHex(lease) };
      await this.bulk.put(key, value, options);
    }
    const { revision } = await this.bulk.flush();
    const { refused } = this;
    if (refused === undefined) return revision;
    if (refused.error.reason === 'LEASE_NOT_FOUND')
      throw new CommandError('a lease expired in the cluster while its keys were being copied: run the import again');
    if (refused.error.reason === 'NO_SPACE' && refused.key) throw quotaError(shown(refused.key), refused.error.message);
    const name = refused.key === undefined ? '' : ` ${shown(refused.key)}`;
    throw new CommandError(`the cluster rejected the key${name}: ${refused.error.message}`);
  }

  close(): void {
    this.bulk.close();
  }
}
