/** A gRPC client channel to one server. It connects on demand and reconnects as needed, but never retries a call. */
import type { Socket } from 'node:net';
import { localStatus, type Origin } from './call-headers.js';
import { ClientConnection } from './client-connection.js';
import { type CallEvents, type CallLimits, type CallRequest, OutgoingCall } from './outgoing-call.js';
import type { SessionOptions } from './session.js';
import { UNAVAILABLE } from './status.js';

export interface ChannelOptions extends SessionOptions, CallLimits, Origin {
  dial(): Socket;
  /** The connect timeout, which runs until the server's SETTINGS frame arrives. */
  readonly connectMs: number;
  /** Initial reconnect backoff, doubled after each failed attempt. Calls fail immediately during the backoff. */
  readonly reconnectStartMs: number;
  readonly reconnectCapMs: number;
}

export class Channel {
  private readonly calls = new Set<OutgoingCall>();
  /** Calls that have no stream yet, oldest first. */
  private readonly waiting = new Set<OutgoingCall>();
  private connection: ClientConnection | undefined;
  private connecting: NodeJS.Timeout | undefined;
  private failed: { readonly reason: string; readonly at: number; readonly waitMs: number } | undefined;

  constructor(private readonly options: ChannelOptions) {}

  call(request: CallRequest, events: CallEvents): OutgoingCall {
    const call = new OutgoingCall(request, this.options, events, this.forget);
    this.calls.add(call);
    this.waiting.add(call);
    this.connection?.socket.ref();
    this.advance();
    return call;
  }

  /** Cancels all calls. */
  close(): void {
    this.waiting.clear();
    for (const call of this.calls) call.cancel();
    this.connection?.retire('the channel was closed');
  }

  private readonly forget = (call: OutgoingCall): void => {
    this.calls.delete(call);
    this.waiting.delete(call);
    // An idle connection must not keep the process alive.
    if (this.calls.size === 0) this.connection?.socket.unref();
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
    const { options, failed } = this;
    if (failed && performance.now() < failed.at + failed.waitMs) {
      // Fail asynchronously, or a caller that retries immediately would starve the event loop.
      const rejected = [...this.waiting];
      this.waiting.clear();
      setImmediate(() => {
        for (const call of rejected) call.finish(localStatus(UNAVAILABLE, failed.reason));
      });
      return;
    }
    const connection = new ClientConnection(options.dial(), options, {
      onCapacity: () => this.onRoom(),
      onRetired: (reason) => this.onRetired(connection, reason),
    });
    this.connection = connection;
    this.connecting = setTimeout(
      () => connection.retire(`no response within ${options.connectMs} ms`),
      options.connectMs,
    ).unref();
  }

  private onRoom(): void {
    if (!this.connection?.acceptsCalls) return;
    clearTimeout(this.connecting);
    this.advance();
  }

  private onRetired({ wasUsed }: ClientConnection, reason: string): void {
    const { reconnectStartMs, reconnectCapMs } = this.options;
    const waitMs = this.failed ? Math.min(2 * this.failed.waitMs, reconnectCapMs) : reconnectStartMs;
    clearTimeout(this.connecting);
    this.connection = undefined;
    this.failed = wasUsed ? undefined : { reason, at: performance.now(), waitMs };
    if (wasUsed) this.advance();
    else for (const call of this.waiting) call.finish(localStatus(UNAVAILABLE, reason));
  }
}
