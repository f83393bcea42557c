/** Counts connections by user. A connection has no user of its own: it counts for each user who sends a request on it. */
import type { Socket } from 'node:net';
import { ANONYMOUS } from '../../base/ids.js';
import type { UserMeter } from './user-meter.js';

/** One user's use of one connection. */
export class ConnectionUse {
  /** True while the user's connections quota has no room for this connection. */
  isOverQuota = true;
  /** When the latest request was rejected for that reason, or undefined if it was not. */
  rejectedAtMs: number | undefined;
  /** The number of rejections that have not been sent yet. */
  delayedRejections = 0;
  private isCounted = false;

  constructor(
    readonly meter: UserMeter,
    readonly connection: ConnectionUsers,
  ) {}

  admit(): void {
    this.isOverQuota = false;
    this.isCounted = !this.connection.socket.destroyed;
    if (this.isCounted) this.meter.connections++;
  }

  /** Stops counting the connection. Its requests are no longer limited either. */
  release(): void {
    if (this.isCounted) this.meter.connections--;
    this.isCounted = this.isOverQuota = false;
  }
}

/** The users of one connection. There are several behind a proxy. */
export class ConnectionUsers {
  /** The use by the latest request. */
  last: ConnectionUse | undefined;
  private readonly uses = new Map<UserMeter, ConnectionUse>();
  /** The number of users so far, including deleted ones and excluding anonymous callers. */
  private namedUsers = 0;

  constructor(readonly socket: Socket) {
    socket.once('close', () => {
      for (const use of this.uses.values()) {
        use.release();
        use.meter.usedConnections.delete(this);
      }
    });
  }

  get isShared(): boolean {
    return this.namedUsers > 1;
  }

  useBy(meter: UserMeter): ConnectionUse {
    let use = this.uses.get(meter);
    if (!use) {
      use = new ConnectionUse(meter, this);
      this.uses.set(meter, use);
      if (!this.socket.destroyed) meter.usedConnections.add(this);
      if (meter.user !== ANONYMOUS) this.namedUsers++;
      // Logging in is an anonymous request, which must not make a user's connection count as anonymous too.
      if (this.namedUsers > 0) for (const each of this.uses.values()) if (each.meter.user === ANONYMOUS) each.release();
    }
    this.last = use;
    return use;
  }

  /** Call this when a user has been deleted. A proxy's connection outlives any number of users. */
  forget(meter: UserMeter): void {
    this.uses.delete(meter);
  }
}
