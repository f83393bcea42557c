/**
 * The connections of others to this process, on all of its ports. Each takes one of the files that the process may have open, and the database, the logs and
 * the connections to other members need some, too: so there is room for a number of them, and who does nothing makes way for who does.
 *
 * A new one is inactive until it asks for something. When there are too many of those the first that came is the first to go: however many connect and say
 * nothing, none that works is closed for them. One that asks becomes active; when there is no room, the one that has rested longest makes way.
 */

import type { Socket } from 'node:net';
import { Complaints } from '../../base/complaints.js';
import { limits } from '../../base/limits.js';
import { type Log, silentLog } from '../../base/log.js';
import { moreFiles } from '../../base/open-files.js';
import { AddressCounts, addressShare } from './address-counts.js';

/** One over which something was asked for. */
export interface ActiveConnection {
  /** Since when nothing is under way for it, by performance.now(); undefined: something is. */
  restingSince(): number | undefined;
  /** Ends the connection in order, as far as its protocol can. */
  leave(): void;
}

/** What a connection has of the room. */
export interface Slot {
  /**
   * Its first request has come.
   * @returns false when everybody else works: it must be refused
   */
  ask(connection: ActiveConnection): boolean;
  /** Why ask() has returned false. */
  rejection(): string;
}

export interface ConnectionsOptions {
  /** Of all ports together. */
  readonly room: number;
  /** Active connections from one IP address; by default a share of the room. */
  readonly perAddress?: number | undefined;
  readonly log: Log;
}

export class Connections {
  readonly room: number;
  /** Those that made way: they had asked for nothing, had rested longest, or came when all others worked. */
  readonly closed = { silent: 0, resting: 0, refused: 0 };
  private readonly inactive = new Map<Socket, 'silent' | 'leaving'>();
  private readonly active = new Map<
    Socket,
    { readonly connection: ActiveConnection; readonly address: string | undefined }
  >();
  private readonly activeByAddress = new AddressCounts();
  readonly perAddress: number;
  /** Of the room, what active ones never take, except for those of other members. */
  private readonly inactiveRoom: number;
  private readonly complaints: Complaints;

  constructor({ room, perAddress, log }: ConnectionsOptions) {
    this.room = room;
    this.inactiveRoom = Math.ceil(Math.min(room / 4, limits.inactiveConnections));
    this.perAddress = perAddress ?? Math.ceil((room - this.inactiveRoom) * addressShare);
    this.complaints = new Complaints(log);
  }

  /** Without a limit. */
  static unbounded(): Connections {
    return new Connections({ room: Number.POSITIVE_INFINITY, log: silentLog });
  }

  get size(): number {
    return this.inactive.size + this.active.size;
  }

  /** @param fromMember files are kept back for connections of other members */
  enter(socket: Socket, fromMember = false): Slot {
    this.inactive.set(socket, 'silent');
    socket.once('close', () => {
      this.inactive.delete(socket);
      this.deactivate(socket);
    });
    this.closeInactive();
    return {
      ask: (connection) => this.activate(socket, connection, fromMember),
      rejection: () =>
        this.activeByAddress.of(socket.remoteAddress ?? '') >= this.perAddress
          ? `too many connections are in use here: ${this.addressLimitText}`
          : 'too many connections are in use here: ask another member, or again later',
    };
  }

  /** A port could not take a connection. */
  onPortError(error: Error): void {
    this.complaints.tell('port', { error: error.message }, `a connection was lost: ${error.message}; ${moreFiles}`);
  }

  private activate(socket: Socket, connection: ActiveConnection, fromMember: boolean): boolean {
    // Members are not counted: on one host they share the address of its clients.
    const address = fromMember ? undefined : socket.remoteAddress;
    if (address !== undefined && this.activeByAddress.of(address) >= this.perAddress && !this.makeRoom(address)) {
      this.tellOfAddress('refused', address);
      return false;
    }
    const isFull = this.active.size >= this.room - this.inactiveRoom;
    if (isFull && !this.makeRoom() && !fromMember) {
      this.tell('refused');
      return false;
    }
    this.inactive.delete(socket);
    // It may have made way with its request unread.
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
   * The one that has rested longest leaves, unless that is not long: it is between two requests then.
   * @param from only connections from this address are considered
   */
  private makeRoom(from?: string): boolean {
    let since = performance.now() - limits.connectionRestMs;
    let longest: readonly [Socket, ActiveConnection] | undefined;
    for (const [socket, { connection, address }] of this.active) {
      const resting = from === undefined || address === from ? connection.restingSince() : undefined;
      if (resting === undefined || resting > since) continue;
      since = resting;
      longest = [socket, connection];
    }
    if (!longest) return false;
    const [socket, connection] = longest;
    this.deactivate(socket);
    this.inactive.set(socket, 'leaving');
    if (from === undefined) this.tell('resting');
    else this.tellOfAddress('resting', from);
    connection.leave();
    return true;
  }

  private closeInactive(): void {
    const most = Math.max(this.room - this.active.size, this.inactiveRoom);
    for (const [socket, state] of this.inactive) {
      if (this.inactive.size <= most) return;
      this.inactive.delete(socket);
      // Its file is free at once.
      socket.destroy();
      if (state === 'silent') this.tell('silent');
    }
  }

  private tellOfAddress(cause: 'resting' | 'refused', address: string): void {
    this.closed[cause]++;
    this.complaints.tell(
      'address',
      { address, limit: this.perAddress },
      `${this.addressLimitText}: its idle connections are closed, and new ones are rejected while all are in use; ${moreFiles}, or raise the limit`,
    );
  }

  private get addressLimitText(): string {
    return `one address may use at most ${this.perAddress} connections (limits.connectionsPerAddress)`;
  }

  private tell(cause: keyof Connections['closed']): void {
    this.closed[cause]++;
    this.complaints.tell(
      'full',
      { connections: this.size, room: this.room, closed: { ...this.closed } },
      `there is room for ${this.room} connections, by the number of files that this process may open and by its heap: those that do nothing are closed, and new ones are refused when all are in use; ${moreFiles}, or close connections that are not needed`,
    );
  }
}
