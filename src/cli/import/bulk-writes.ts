/** Writes a copy to the cluster: many keys with one message, in order. */
import type { BulkRefusal, BulkWriter, QuorateClient } from '../../client/index.js';
import type { KeyValue } from '../../proto/etcd.js';
import { CommandError } from '../exit-codes.js';
import { shown } from './key-range.js';
import type { Leases } from './leases.js';
import { quotaError } from './quota-error.js';

export class BulkWrites {
  private readonly bulk: BulkWriter;
  private refused: BulkRefusal | undefined;

  constructor(
    client: QuorateClient,
    private readonly leases: Leases,
  ) {
    this.bulk = client.bulk({
      onRefused: (refusal) => {
        this.refused ??= refusal;
      },
    });
  }

  /** False: its lease has ended, and so will the key. */
  async put({ key, value, lease: source }: KeyValue): Promise<boolean> {
    // Reports the rejection now instead of at the end of the page.
    if (this.refused) await this.flush();
    const lease = await this.leases.idFor(source);
    if (lease === undefined) return false;
    await this.bulk.put(
      key,
      value,
      lease === '0' ? undefined : { lease: BigInt.asUintN(64, BigInt(lease)).toString(16) },
    );
    return true;
  }

  delete(key: Buffer): Promise<void> {
    return this.bulk.delete(key);
  }

  /** Waits until all of it is written. @throws CommandError when the cluster refused some */
  async flush(): Promise<void> {
    await this.bulk.flush();
    const { refused } = this;
    if (refused === undefined) return;
    if (refused.error.reason === 'LEASE_NOT_FOUND')
      throw new CommandError(
        'a lease ended in the cluster while its keys were copied: run the import again; --follow keeps leases alive',
      );
    if (refused.error.reason === 'NO_SPACE' && refused.key) throw quotaError(shown(refused.key), refused.error.message);
    const name = refused.key === undefined ? '' : ` ${shown(refused.key)}`;
    throw new CommandError(`the cluster refuses the key${name}: ${refused.error.message}`);
  }

  close(): void {
    this.bulk.close();
  }
}
