/** A cluster of a release whose instances take most of its quota. */
import path from 'node:path';
import { expectEqual } from './checks.js';
import { MixedCluster, membersOnFreePorts } from './mixed-cluster.js';
import type { Raw } from './raw.js';
import type { Versions } from './versions.js';

const quotaBytes = 2 ** 21;
/** The number of metadata entries per instance, of about 250 bytes each. */
const entries = { ordinary: 8, large: 60 };

type Size = keyof typeof entries;

interface Status {
  readonly data_bytes: string;
  readonly alarms: readonly unknown[];
}

export class NearlyFull {
  private readonly metadata: Readonly<Record<string, string>>;
  private count = 0;

  private constructor(
    readonly cluster: MixedCluster,
    size: Size,
  ) {
    this.metadata = Object.fromEntries(Array.from({ length: entries[size] }, (_, i) => [`key${i}`, 'x'.repeat(240)]));
  }

  /** @param share the share of the quota to fill */
  static async start(versions: Versions, size: Size, share: number): Promise<NearlyFull> {
    const directory = path.join(versions.work, `quota-${size}`);
    const cluster = new MixedCluster(versions, directory, await membersOnFreePorts(), { quota: '2MiB' });
    const full = new NearlyFull(cluster, size);
    await cluster.up('old');
    while ((await full.usedShare()) < share)
      await Promise.all(Array.from({ length: 10 }, () => full.register(cluster.raw('n1'))));
    return full;
  }

  async usedShare(): Promise<number> {
    return Number((await statusOf(this.cluster.raw('n1'))).data_bytes) / quotaBytes;
  }

  /** Throws unless every member accepts an instance and a key, and has no alarm. */
  async expectWritable(): Promise<void> {
    for (const raw of this.cluster.everyRaw) {
      await this.register(raw);
      await raw.callWithRetry('etcdserverpb.KV/Put', { key: Buffer.from(`key${this.count}`) });
      expectEqual((await statusOf(raw)).alarms, [], 'alarms');
    }
  }

  private register(raw: Raw): Promise<object> {
    const { metadata } = this;
    return raw.callWithRetry('quorate.v1.RegistryService/Register', {
      instance: { namespace: 'prod', service: 'web', id: `i${this.count++}`, address: '127.0.0.1', port: 9, metadata },
      ttl_ms: 3_600_000,
    });
  }
}

function statusOf(raw: Raw): Promise<Status> {
  return raw.callWithRetry<Status>('quorate.v1.ClusterService/Status');
}
