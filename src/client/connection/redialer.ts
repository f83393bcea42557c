/**
 * Makes a grpc-js client connect only for a call. After a failed attempt, grpc-js's `pick_first` redials until it succeeds
 * or has been idle for 30 minutes, so every client that had left a member would connect to it while it restarts. Only
 * closing the client stops that (with dial-guard.ts). A failed client therefore fails calls at once until its backoff
 * ends, and is then replaced by an idle one. Each further attempt beside a slow one (hedged-dial.ts) is a client too.
 */
import { type ChannelOptions, type Client, connectivityState } from '@grpc/grpc-js';
import { ExponentialDelay } from '../../base/async/backoff.js';
import { defaultDialTiming, HedgedDial } from '../../net/grpc/hedged-dial.js';
import type { Tuning } from '../options.js';
import { DialGuard } from './dial-guard.js';

export type RedialTuning = Pick<Tuning, 'reconnectStartMs' | 'reconnectCapMs' | 'redialWaitMs'>;

interface GuardedClient {
  readonly client: Client;
  readonly guard: DialGuard;
}

export class Redialer {
  /** The client for new calls. While attempts are in progress, it is the oldest of them. */
  private current: GuardedClient;
  private readonly dial: HedgedDial<GuardedClient>;
  /** The number of attempts that have reached their limit. */
  timeouts = 0;
  private isClosed = false;
  /** A client connects again after a GOAWAY, so it does not identify a connection. */
  private connections = 0;
  private readonly backoff: ExponentialDelay;
  /** True from a failed attempt until the next connection. */
  private hasFailed = false;
  /** Functions that fail the calls that wait for a redial, and until when those may wait, by performance.now(). */
  private readonly waiting = new Set<() => void>();
  private waitUntil: number | undefined;
  /** Ends either the backoff or that wait. */
  private timer: NodeJS.Timeout | undefined;

  constructor(
    private readonly open: (options: ChannelOptions, guard: DialGuard) => Client,
    private readonly tuning: RedialTuning,
    hasCalls: () => boolean,
  ) {
    this.backoff = new ExponentialDelay(tuning.reconnectStartMs, tuning.reconnectCapMs);
    this.dial = new HedgedDial(
      {
        open: () => this.openConnecting(),
        abandon: (attempt) => this.discard(attempt),
        isWanted: hasCalls,
        onTimeout: () => this.onTimeout(),
      },
      defaultDialTiming,
    );
    this.current = this.openIdle();
  }

  get client(): Client {
    return this.current.client;
  }

  get isReady(): boolean {
    return this.state === connectivityState.READY;
  }

  get connection(): number | undefined {
    return this.isReady ? this.connections : undefined;
  }

  /** Call this for each new call. It starts another attempt if one is due. */
  onCall(): void {
    if (this.dial.isActive) this.dial.request();
  }

  /**
   * Fails a new call if it waits long for a redial, so that it can fail over. A member that has failed before may well be
   * gone or still starting. The attempt continues, and later calls use its connection.
   */
  limitWait(fail: () => void): void {
    if (!this.hasFailed || this.state === connectivityState.TRANSIENT_FAILURE) return;
    const now = performance.now();
    this.waiting.add(fail);
    this.waitUntil ??= now + this.tuning.redialWaitMs;
    this.timer ??= setTimeout(() => this.failWaiting(), Math.max(1, this.waitUntil - now)).unref();
  }

  /** Replaces the client with an idle one. Calls that have been sent continue on their connection. */
  replace(): void {
    this.endWait();
    const { current } = this;
    this.current = this.openIdle();
    this.dial.stop();
    this.discard(current);
  }

  close(): void {
    this.isClosed = true;
    this.endWait();
    this.dial.stop();
    this.discard(this.current);
  }

  private get state(): connectivityState {
    return this.client.getChannel().getConnectivityState(false);
  }

  /** The calls that wait for this client's connection fail as unsent. */
  private discard(discarded: GuardedClient): void {
    if (discarded === this.current && !this.isClosed) this.current = this.dial.attempts[0] ?? this.openIdle();
    const { client, guard } = discarded;
    if (client.getChannel().getConnectivityState(false) !== connectivityState.SHUTDOWN) client.close();
    guard.abort();
  }

  private openConnecting(): GuardedClient {
    const opened = this.openIdle();
    opened.client.getChannel().getConnectivityState(true);
    return opened;
  }

  private openIdle(): GuardedClient {
    // grpc-js's own backoff must outlast ours, despite its jitter of 20%.
    const ownBackoffMs = 2 * this.tuning.reconnectCapMs;
    const guard = new DialGuard((socket) => this.dial.onConnected(opened, socket));
    const client = this.open(
      { 'grpc.initial_reconnect_backoff_ms': ownBackoffMs, 'grpc.max_reconnect_backoff_ms': ownBackoffMs },
      guard,
    );
    const opened: GuardedClient = { client, guard };
    const channel = client.getChannel();
    const onChange = (): void => {
      const state = channel.getConnectivityState(false);
      if (state === connectivityState.SHUTDOWN) return;
      channel.watchConnectivityState(state, Number.POSITIVE_INFINITY, onChange);
      if (state === connectivityState.READY) this.onConnected(opened);
      else if (state === connectivityState.TRANSIENT_FAILURE) this.onFailed(opened);
      else if (state === connectivityState.CONNECTING && opened === this.current && !this.dial.isActive)
        this.dial.add(opened);
    };
    onChange();
    return opened;
  }

  private onConnected(connected: GuardedClient): void {
    this.connections++;
    connected.guard.release();
    this.current = connected;
    this.dial.onReady(connected);
    this.endWait();
    this.hasFailed = false;
    this.backoff.reset();
  }

  private onFailed(failed: GuardedClient): void {
    this.dial.forget(failed);
    if (this.dial.isActive || failed !== this.current) {
      // Close it only after grpc-js has failed its calls with the cause.
      setImmediate(() => this.discard(failed));
      this.current = this.dial.attempts[0] ?? this.current;
      return;
    }
    this.endWait();
    this.hasFailed = true;
    this.timer = setTimeout(() => this.replace(), this.backoff.next()).unref();
  }

  /** The attempt has taken longer than any backoff, so none follows. */
  private onTimeout(): void {
    this.timeouts++;
    if (!this.dial.isActive) this.endWait();
    this.hasFailed = true;
  }

  private failWaiting(): void {
    this.timer = undefined;
    for (const fail of this.waiting) fail();
    this.waiting.clear();
  }

  private endWait(): void {
    clearTimeout(this.timer);
    this.timer = undefined;
    this.waitUntil = undefined;
    this.waiting.clear();
  }
}
