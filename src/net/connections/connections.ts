/**
 * Limits inbound connections across all ports. Each connection uses a file descriptor, and so do the database, the logs
 * and outbound peer connections. At the limit, idle connections are evicted in favor of busy ones.
 *
 * A connection is inactive until its first request. Excess inactive connections are closed oldest first, so a flood of
 * silent connections never displaces an active one. If a connection becomes active while there is no capacity, the
 * longest-idle active connection is evicted.
 */

import type { Socket } from 'node:net';
import { limits } from '../../base/limits.js';
import { type Log, silentLog } from '../../base/log.js';
import { raiseFileLimitHint } from '../../base/system/open-files.js';
import { ThrottledLog } from '../../base/throttled-log.js';
import { AddressCounts, addressShare } from './address-counts.js';

/** A connection that has sent at least one request. */
export interface ActiveConnection {
  /** The performance.now() time at which the connection became idle. Undefined while a request is in flight. */
  idleSince(): number | undefined;
  /** Closes the connection as gracefully as its protocol allows. */
  evict(): void;
}

/** A connection's place within the connection limit. */
export interface Slot {
  /**
   * Activates the connection on its first request.
   * @returns false if all other connections are busy, in which case the request must be rejected
   */
  activate(connection: ActiveConnection): boolean;
  /** The reason why activate() returned false. */
  rejection(): string;
}

/**
 * Called repeatedly while new connections wait long.
 * @param sinceMs a performance.now() time. Connections that arrived before it were served before their clients gave up.
 */
export type SlowListener = (sinceMs: number) => void;

export interface ConnectionsOptions {
  /** The connection limit across all ports. */
  readonly capacity: number;
  /** Maximum number of active connections from one IP address. Defaults to a share of the total limit. */
  readonly perAddress?: number | undefined;
  readonly log: Log;
}

export class Connections {
  readonly capacity: number;
  /** Called while new connections wait long to be accepted on a port that serves leases. */
  onSlowAccepts: SlowListener | undefined;
  /** Counts of closed connections: never sent a request, idle for longest, or rejected because all others were busy. */
  readonly closed = { silent: 0, resting: 0, refused: 0 };
  private readonly inactive = new Map<Socket, 'silent' | 'leaving'>();
  private readonly active = new Map<
    Socket,
    { readonly connection: ActiveConnection; readonly address: string | undefined }
  >();
  private readonly activeByAddress = new AddressCounts();
  readonly perAddress: number;
  /**
   * Connection slots reserved for connections that have not sent a request yet. Once active, only peer connections may
   * use them.
   */
  private readonly inactiveCapacity: number;
  private readonly throttledLog: ThrottledLog;

  constructor({ capacity, perAddress, log }: ConnectionsOptions) {
    this.capacity = capacity;
    this.inactiveCapacity = Math.ceil(Math.min(capacity / 4, limits.inactiveConnections));
    this.perAddress = perAddress ?? Math.ceil((capacity - this.inactiveCapacity) * addressShare);
    this.throttledLog = new ThrottledLog(log);
  }

  /** Returns an instance with no connection limit. */
  static unbounded(): Connections {
    return new Connections({ capacity: Number.POSITIVE_INFINITY, log: silentLog });
  }

  get size(): number {
    return this.inactive.size + this.active.size;
  }

  /** @param fromMember true for a peer connection, which may use reserved file descriptors */
  enter(socket: Socket, fromMember = false): Slot {
    this.inactive.set(socket, 'silent');
    socket.once('close', () => {
      this.inactive.delete(socket);
      this.deactivate(socket);
    });
    this.closeInactive();
    return {
      activate: (connection) => this.activate(socket, connection, fromMember),
      // Keep the words "too many connections" in these messages, because `quorate doctor` matches on them.
      rejection: () =>
        this.activeByAddress.of(socket.remoteAddress ?? '') >= this.perAddress
          ? `too many connections are in use on this member: ${this.addressLimitText}`
          : 'too many connections are in use on this member: try another member, or retry later',
    };
  }

  /** Called when a listener fails to accept a connection. */
  onPortError(error: Error): void {
    this.throttledLog.warn(
      'port',
      { error: error.message },
      `failed to accept a connection: ${error.message}; ${raiseFileLimitHint}`,
    );
  }

  private activate(socket: Socket, connection: ActiveConnection, fromMember: boolean): boolean {
    // Peers are exempt from the per-address limit, because on a single host they share an address with the clients.
    const address = fromMember ? undefined : socket.remoteAddress;
    if (address !== undefined && this.activeByAddress.of(address) >= this.perAddress && !this.evictIdle(address)) {
      this.recordAddressClose('refused', address);
      return false;
    }
    const isFull = this.active.size >= this.capacity - this.inactiveCapacity;
    if (isFull && !this.evictIdle() && !fromMember) {
      this.recordClose('refused');
      return false;
    }
    this.inactive.delete(socket);
    // The socket may have been evicted before its request was read.
    if (!socket.destroyed) {
      this.active.set(socket, { connection, address });
      if (address !== undefined) this.activeByAddress.add(address, 1);
    }
    this.closeInactive();
    return true;
  }

  private deactivate(socket: Socket): void {
    const address = this.active.get(socket)?.address;
    this.active.delete(socket);
    if (address !== undefined) this.activeByAddress.add(address, -1);
  }

  /**
   * Evicts the longest-idle connection. A connection that has been idle only briefly is between requests and is kept.
   * @param from if set, only connections from this address are considered
   */
  private evictIdle(from?: string): boolean {
    let since = performance.now() - limits.connectionIdleMs;
    let longest: readonly [Socket, ActiveConnection] | undefined;
    for (const [socket, { connection, address }] of this.active) {
      const resting = from === undefined || address === from ? connection.idleSince() : undefined;
      if (resting === undefined || resting > since) continue;
      since = resting;
      longest = [socket, connection];
    }
    if (!longest) return false;
    const [socket, connection] = longest;
    this.deactivate(socket);
    this.inactive.set(socket, 'leaving');
    if (from === undefined) this.recordClose('resting');
    else this.recordAddressClose('resting', from);
    connection.evict();
    return true;
  }

  private closeInactive(): void {
    const max = Math.max(this.capacity - this.active.size, this.inactiveCapacity);
    for (const [socket, state] of this.inactive) {
      if (this.inactive.size <= max) return;
      this.inactive.delete(socket);
      // destroy() frees the file descriptor immediately.
      socket.destroy();
      if (state === 'silent') this.recordClose('silent');
    }
  }

  private recordAddressClose(cause: 'resting' | 'refused', address: string): void {
    this.closed[cause]++;
    this.throttledLog.warn(
      'address',
      { address, limit: this.perAddress },
      `${this.addressLimitText}: its idle connections are closed, and new ones are rejected while all are in use; ${raiseFileLimitHint}, or raise the limit`,
    );
  }

  private get addressLimitText(): string {
    return `one address may use at most ${this.perAddress} connections (limits.connectionsPerAddress)`;
  }

  private recordClose(cause: keyof Connections['closed']): void {
    this.closed[cause]++;
    this.throttledLog.warn(
      'full',
      { connections: this.size, room: this.capacity, closed: { ...this.closed } },
      `reached the limit of ${this.capacity} connections, which is set by the open file limit and the heap size: idle connections are closed, and new ones are rejected while all are in use; ${raiseFileLimitHint}, or close unneeded connections`,
    );
  }
}
