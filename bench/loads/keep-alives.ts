/** Renews leases as fast as the members respond, each on its own stream. */
import { leaseService } from '../../src/wire/proto/gen/etcd.js';
import { call } from '../driver/ask.js';
import { type Connection, openAll } from '../driver/connection.js';
import { Fields } from '../driver/fields.js';
import { prefixed } from '../driver/frames.js';
import type { OpenStream } from '../driver/open-stream.js';
import { Record } from './record.js';

const { leaseGrant, leaseKeepAlive } = leaseService;
export const ttlSeconds = 600;
const fields = new Fields();

/** Validates the TTL in a grant or keep-alive response. @throws Error if it differs from the requested TTL */
export function checkTtl(bytes: Buffer, start: number, end: number): void {
  fields.of(bytes, start, end);
  let ttl = 0;
  for (let field = fields.next(); field !== 0; field = fields.next()) {
    if (field === 3) ttl = fields.number();
    else fields.skip();
  }
  if (ttl !== ttlSeconds) throw new Error(`a lease of ${ttlSeconds} s got a TTL of ${ttl} s`);
}

export class KeepAlives {
  /** Resolves when every lease has been renewed the requested number of times. */
  ended: Promise<void> = Promise.resolve();
  private streams: readonly Keeper[] = [];

  private constructor(private readonly connections: readonly Connection[]) {}

  /** Creates the leases, spread over the members. */
  static async open(addresses: readonly string[], count: number): Promise<KeepAlives> {
    const all = new KeepAlives(await openAll(addresses));
    const grant = async (n: number): Promise<Keeper> => {
      const connection = all.connections[n % all.connections.length];
      if (!connection) throw new Error('there is no member');
      const { ID } = await call(connection, leaseGrant, { TTL: ttlSeconds, ID: 0 });
      return new Keeper(connection, prefixed(leaseKeepAlive.request.encode({ ID })));
    };
    try {
      all.streams = await Promise.all(Array.from({ length: count }, (_, n) => grant(n)));
    } catch (error) {
      all.close();
      throw error;
    }
    return all;
  }

  /** Renews each lease `times` times in a closed loop. Returns the record of the results. */
  begin(times = Number.POSITIVE_INFINITY): Record {
    const record = new Record();
    this.ended = Promise.all(this.streams.map((stream) => stream.keep(times, record))).then(() => {});
    return record;
  }

  close(): void {
    for (const connection of this.connections) connection.close();
  }
}

/** One lease and its stream. */
class Keeper {
  private record = new Record();
  private stream: OpenStream | undefined;
  private left = 0;
  private sentAt = 0;
  private onEnded: () => void = () => {};

  constructor(
    private readonly connection: Connection,
    private readonly message: Buffer,
  ) {}

  keep(times: number, record: Record): Promise<void> {
    this.record = record;
    this.left = times;
    const ended = new Promise<void>((resolve) => {
      this.onEnded = resolve;
    });
    this.send();
    return ended;
  }

  private send(): void {
    this.sentAt = performance.now();
    if (this.stream) this.stream.writePrefixed(this.message);
    else
      this.stream = this.connection.stream(leaseKeepAlive.path, this.message, {
        onMessage: (bytes, start, end) => this.onResponse(bytes, start, end),
        onEnd: (status, text) => {
          this.record.fail(`status ${status}: ${text}`);
          this.onEnded();
        },
      });
  }

  private onResponse(bytes: Buffer, start: number, end: number): void {
    try {
      checkTtl(bytes, start, end);
      this.record.done(performance.now() - this.sentAt);
    } catch (error) {
      this.record.fail(error instanceof Error ? error.message : String(error));
    }
    if (--this.left > 0) this.send();
    else this.onEnded();
  }
}
