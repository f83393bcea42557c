/** One side of the comparison: a fresh cluster, and the clients that make one row's calls on it. */
import { setTimeout as delay } from 'node:timers/promises';
import { median } from '../../test/support/median.js';
import { Cluster, type StoreKind } from '../cluster/cluster.js';
import { inParallel } from '../in-parallel.js';
import { rested } from '../rows/costs.js';
import { type Client, etcdClient, quorateClient } from './client.js';
import type { Call, Row } from './rows.js';

export interface Sample {
  /** The CPU time of all members per call, in µs. It includes the background work that the calls cause. */
  readonly cpu: number;
  readonly medianMs: number;
}

export class Side {
  private callsMade = 0;

  private constructor(
    readonly cluster: Cluster,
    private readonly row: Row,
    private readonly call: Call,
    private readonly clients: ReadonlyMap<number, Client>,
  ) {}

  /** Resolves once the cluster is warm. */
  static async start(kind: StoreKind, directory: string, row: Row): Promise<Side> {
    const cluster = await Cluster.start(kind, directory);
    const { addresses } = cluster;
    const open = kind.name === 'etcd' ? etcdClient : quorateClient;
    const clients = new Map<number, Client>();
    const call = await row.prepare((n) => {
      const client = clients.get(n) ?? open(addresses[n % addresses.length] ?? '');
      clients.set(n, client);
      return client;
    });
    const side = new Side(cluster, row, call, clients);
    await side.run(row.warmUp);
    return side;
  }

  async measure(): Promise<Sample> {
    const { calls } = this.row;
    const before = await rested(this.cluster);
    const medianMs = await this.run(calls);
    return { cpu: (1e6 * ((await rested(this.cluster)) - before)) / calls, medianMs };
  }

  /** Returns the calls' median time in ms. */
  async run(calls: number): Promise<number> {
    const latencies: number[] = [];
    await inParallel(calls, this.row.callers, async () => {
      const start = performance.now();
      const result = await this.call(this.callsMade++);
      latencies.push(this.row.timesItself ? Number(result) : performance.now() - start);
      if (this.row.pauseMs) await delay(this.row.pauseMs);
    });
    return median(latencies);
  }

  async stop(): Promise<void> {
    await Promise.all([...this.clients.values()].map((client) => client.close()));
    await this.cluster.stop();
  }
}
