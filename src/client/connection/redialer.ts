/**
 * Makes a grpc-js client connect only for a call. After a failed attempt, grpc-js's `pick_first` redials until it succeeds
 * or has been idle for 30 minutes, so every client that had left a member would connect to it while it restarts. Only
 * closing the client stops that (with dial-guard.ts). A failed client therefore fails calls at once until its backoff
 * ends, and is then replaced by an idle one.
 */
import { type ChannelOptions, type Client, connectivityState } from '@grpc/grpc-js';
import { ExponentialDelay } from '../../base/async/backoff.js';
import type { Tuning } from '../options.js';

export type RedialTuning = Pick<Tuning, 'reconnectStartMs' | 'reconnectCapMs' | 'redialWaitMs'>;

export class Redialer {
  private current: Client;
  private readonly backoff: ExponentialDelay;
  /** True from a failed attempt until the next connection. */
  private hasFailed = false;
  /** Functions that fail the calls that wait for a redial, and until when those may wait, by performance.now(). */
  private readonly waiting = new Set<() => void>();
  private waitUntil: number | undefined;
  /** Ends either the backoff or that wait. */
  private timer: NodeJS.Timeout | undefined;

  constructor(
    private readonly open: (options: ChannelOptions) => Client,
    private readonly tuning: RedialTuning,
  ) {
    this.backoff = new ExponentialDelay(tuning.reconnectStartMs, tuning.reconnectCapMs);
    this.current = this.openIdle();
  }

  get client(): Client {
    return this.current;
  }

  get isReady(): boolean {
    return this.state === connectivityState.READY;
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
    this.close();
    this.current = this.openIdle();
  }

  close(): void {
    this.endWait();
    this.current.close();
  }

  private get state(): connectivityState {
    return this.current.getChannel().getConnectivityState(false);
  }

  private openIdle(): Client {
    // grpc-js's own backoff must outlast ours, despite its jitter of 20%.
    const ownBackoffMs = 2 * this.tuning.reconnectCapMs;
    const client = this.open({
      'grpc.initial_reconnect_backoff_ms': ownBackoffMs,
      'grpc.max_reconnect_backoff_ms': ownBackoffMs,
    });
    const channel = client.getChannel();
    const onChange = (): void => {
      const state = channel.getConnectivityState(false);
      if (state === connectivityState.SHUTDOWN) return;
      channel.watchConnectivityState(state, Number.POSITIVE_INFINITY, onChange);
      if (state === connectivityState.READY) this.onConnected();
      else if (state === connectivityState.TRANSIENT_FAILURE) this.onFailed();
    };
    onChange();
    return client;
  }

  private onConnected(): void {
    this.endWait();
    this.hasFailed = false;
    this.backoff.reset();
  }

  private onFailed(): void {
    this.endWait();
    this.hasFailed = true;
    this.timer = setTimeout(() => this.replace(), this.backoff.next()).unref();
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
