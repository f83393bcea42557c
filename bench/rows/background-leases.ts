/** Keeps leases alive in the background while another load runs. */
import { leaseService } from '../../src/wire/proto/gen/etcd.js';
import { call } from '../driver/ask.js';
import { type Connection, openAll } from '../driver/connection.js';
import { prefixed } from '../driver/frames.js';
import type { OpenStream } from '../driver/open-stream.js';

const leasesPerMember = 30;
const ttlSeconds = 5;
const renewMs = (ttlSeconds * 1_000) / 3;
const { leaseGrant, leaseKeepAlive } = leaseService;

export class BackgroundLeases {
  count = 0;
  private readonly lostIds = new Set<string>();
  private readonly timers: NodeJS.Timeout[] = [];

  private constructor(private readonly connections: readonly Connection[]) {}

  static async start(addresses: readonly string[]): Promise<BackgroundLeases> {
    const leases = new BackgroundLeases(await openAll(addresses));
    try {
      for (const connection of leases.connections) await leases.own(connection);
    } catch (error) {
      leases.stop();
      throw error;
    }
    return leases;
  }

  /** The number of leases reported as expired. */
  get lost(): number {
    return this.lostIds.size;
  }

  stop(): void {
    for (const timer of this.timers) clearInterval(timer);
    for (const connection of this.connections) connection.close();
  }

  private async own(connection: Connection): Promise<void> {
    const granted = await Promise.all(
      Array.from({ length: leasesPerMember }, () => call(connection, leaseGrant, { TTL: ttlSeconds, ID: 0 })),
    );
    const renewals = granted.map(({ ID }) => leaseKeepAlive.request.encode({ ID }));
    this.count += granted.length;
    let stream: OpenStream | undefined;
    const renew = (): void => {
      for (const renewal of renewals)
        if (stream && !stream.ended) stream.write(renewal);
        else
          stream = connection.stream(leaseKeepAlive.path, prefixed(renewal), {
            onMessage: (bytes, start, end) => {
              const { ID, TTL } = leaseKeepAlive.response.decode(Buffer.from(bytes.subarray(start, end)));
              if (Number(TTL) <= 0) this.lostIds.add(ID);
            },
            // The next renewal opens a new stream.
            onEnd: () => {},
          });
    };
    renew();
    this.timers.push(setInterval(renew, renewMs));
  }
}
