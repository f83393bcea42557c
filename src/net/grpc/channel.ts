/** A gRPC client channel to one server. It connects on demand and reconnects as needed, but never retries a call. */
import type { Socket } from 'node:net';
import { localStatus, type Origin } from './call-headers.js';
import { ClientConnection } from './client-connection.js';
import { type DialTiming, HedgedDial } from './hedged-dial.js';
import { type CallEvents, type CallLimits, type CallRequest, OutgoingCall } from './outgoing-call.js';
import type { SessionOptions } from './session.js';
import { UNAVAILABLE } from './status.js';

/** A connection attempt lasts until the server's SETTINGS frame arrives. */
export interface ChannelOptions extends SessionOptions, CallLimits, Origin, DialTiming {
  dial(): Socket;
  /** Initial reconnect backoff, doubled after each failed attempt. Calls fail immediately during the backoff. */
  readonly reconnectStartMs: number;
  readonly reconnectCapMs: number;
}

export class Channel {
  private readonly calls = new Set<OutgoingCall>();
  /** Calls that have no stream yet, oldest first. */
  private readonly waiting = new Set<OutgoingCall>();
  private connection: ClientConnection | undefined;
  private readonly dial: HedgedDial<ClientConnection>;
  private failed: { readonly reason: string; readonly at: number; readonly waitMs: number } | undefined;

  constructor(private readonly options: ChannelOptions) {
    this.dial = new HedgedDial(
      {
        open: () => this.open(),
        abandon: (attempt) => attempt.retire('the connection attempt was abandoned'),
        isWanted: () => this.waiting.size > 0,
        onTimeout: (limitMs) => this.onFailed(`no response within ${limitMs} ms`),
      },
      options,
    );
  }

  call(request: CallRequest, events: CallEvents): OutgoingCall {
    const call = new OutgoingCall(request, this.options, events, this.forget);
    this.calls.add(call);
    this.waiting.add(call);
    for (const { socket } of this.connections) socket.ref();
    this.advance();
    return call;
  }

  /** The connection for new calls, if it is established. */
  get established(): object | undefined {
    return this.connection;
  }

  /** Makes the next call open a new connection. The current one closes after its last call. */
  disconnect(): void {
    this.connection?.retire('the connection was replaced');
  }

  /** Cancels all calls. */
  close(): void {
    this.waiting.clear();
    for (const call of this.calls) call.cancel();
    this.dial.stop();
    this.connection?.retire('the channel was closed');
  }

  private get connections(): ClientConnection[] {
    return this.connection ? [this.connection] : this.dial.attempts;
  }

  private readonly forget = (call: OutgoingCall): void => {
    this.calls.delete(call);
    this.waiting.delete(call);
    // An idle connection must not keep the process alive.
    if (this.calls.size === 0) for (const { socket } of this.connections) socket.unref();
  };

  private advance(): void {
    if (this.waiting.size === 0) return;
    if (!this.connection) this.connect();
    for (const call of this.waiting) {
      if (!this.connection?.acceptsCalls) return;
      this.waiting.delete(call);
      this.connection.begin(call);
    }
  }

  private connect(): void {
    const { failed } = this;
    if (failed && !this.dial.isActive && performance.now() < failed.at + failed.waitMs) {
      // Fail asynchronously, or a caller that retries immediately would starve the event loop.
      const rejected = [...this.waiting];
      this.waiting.clear();
      setImmediate(() => {
        for (const call of rejected) call.finish(localStatus(UNAVAILABLE, failed.reason));
      });
      return;
    }
    this.dial.request();
  }

  private open(): ClientConnection {
    const socket = this.options.dial();
    const connection = new ClientConnection(socket, this.options, {
      onCapacity: () => this.onRoom(connection),
      onRetired: (reason) => this.onRetired(connection, reason),
    });
    socket.once('connect', () => this.dial.onConnected(connection, socket));
    return connection;
  }

  private onRoom(connection: ClientConnection): void {
    if (!connection.acceptsCalls) return;
    if (connection !== this.connection) {
      this.connection = connection;
      this.dial.onReady(connection);
    }
    this.advance();
  }

  private onRetired(connection: ClientConnection, reason: string): void {
    if (connection !== this.connection) {
      if (this.dial.forget(connection) && !this.dial.isActive) this.onFailed(reason);
      return;
    }
    this.connection = undefined;
    if (!connection.wasUsed) {
      this.onFailed(reason);
      return;
    }
    this.failed = undefined;
    this.advance();
  }

  private onFailed(reason: string): void {
    const { reconnectStartMs, reconnectCapMs } = this.options;
    const waitMs = this.failed ? Math.min(2 * this.failed.waitMs, reconnectCapMs) : reconnectStartMs;
    this.failed = { reason, at: performance.now(), waitMs };
    for (const call of [...this.waiting]) call.finish(localStatus(UNAVAILABLE, reason));
  }
}
