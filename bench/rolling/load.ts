/**
 * The load that a cluster must keep serving during maintenance: fixed-rate requests (half puts, half linearizable
 * gets), a watch of all puts, and a registration with a watch on it. The clients use default settings.
 */
import { randomUUID } from 'node:crypto';
import { until } from 'quorate/testing';
import { type ConnectOptions, connect, type QuorateClient } from '../../src/client/index.js';

export interface LoadReport {
  readonly calls: number;
  readonly seconds: number;
  /** One message per request that failed or returned stale data. */
  readonly failures: readonly string[];
  /** One message per change that the watch skipped or repeated, and per change of the instance. */
  readonly missed: readonly string[];
  /** The longest time in which no put was acknowledged. */
  readonly longestPauseMs: number;
  /** The highest latency, measured from when the request was due. */
  readonly slowestCallMs: number;
}

const documents = 100;
/**
 * If the load falls further behind than this, it skips requests, because catching up would starve it further. The
 * reported rate shows this.
 */
const maxLagMs = 100;

export class SteadyLoad {
  private readonly namespace = `load-${randomUUID()}`;
  private readonly failures: string[] = [];
  private readonly missed: string[] = [];
  /** By document: the number of acknowledged puts, and the last version that the watch saw. */
  private readonly written = new Map<string, number>();
  private readonly seen = new Map<string, number>();
  private readonly inFlight = new Set<Promise<unknown>>();
  private readonly ending = new AbortController();
  private watches = 0;
  private timer: NodeJS.Timeout | undefined;
  private calls = 0;
  private begunAt = 0;
  private lastPutAt = 0;
  private longestPauseMs = 0;
  private slowestCallMs = 0;

  private constructor(
    private readonly provider: QuorateClient,
    private readonly consumer: QuorateClient,
  ) {}

  static async start(cluster: ConnectOptions, callsPerSecond = 500): Promise<SteadyLoad> {
    const load = new SteadyLoad(connect(cluster), connect(cluster));
    try {
      await load.subscribe();
    } catch (error) {
      await load.close();
      throw error;
    }
    load.callEvery(1_000 / callsPerSecond);
    return load;
  }

  async end(): Promise<LoadReport> {
    clearInterval(this.timer);
    const seconds = (performance.now() - this.begunAt) / 1_000;
    await Promise.all(this.inFlight);
    this.notePause();
    const unequal = () => [...this.written].filter(([name, puts]) => this.seen.get(name) !== puts);
    await until('the watch has seen every put', () => unequal().length === 0, 15_000).catch(() => {});
    for (const [name, puts] of unequal())
      this.missed.push(`${name}: ${puts} puts were acknowledged, the watch saw ${this.seen.get(name) ?? 0}`);
    await this.close();
    const { calls, failures, missed, longestPauseMs, slowestCallMs } = this;
    return { calls, seconds, failures, missed, longestPauseMs, slowestCallMs };
  }

  private async close(): Promise<void> {
    this.ending.abort();
    await Promise.all([this.consumer.close(), this.provider.close()]);
  }

  private async subscribe(): Promise<void> {
    const { namespace } = this;
    await this.provider.registry.register({ namespace, service: 'web', id: 'web-1', address: '127.0.0.1', port: 9 });
    for (const watch of [this.watchDocuments(), this.watchInstance()])
      watch.catch((error: unknown) => this.missed.push(`a watch ended: ${error}`));
    await until('both watches have begun', () => this.watches === 2);
  }

  private async watchDocuments(): Promise<void> {
    for await (const event of this.consumer.config.watch({ namespace: this.namespace, signal: this.ending.signal })) {
      if (event.kind === 'progress') continue;
      if (event.kind === 'snapshot') this.watches++;
      for (const { name, version } of event.items) {
        const before = this.seen.get(name) ?? 0;
        if (version !== before + 1) this.missed.push(`${name}: the watch saw version ${version} after ${before}`);
        this.seen.set(name, version);
      }
    }
  }

  private async watchInstance(): Promise<void> {
    const selection = { namespace: this.namespace, services: ['web'], signal: this.ending.signal };
    for await (const event of this.consumer.registry.watch(selection)) {
      if (event.kind === 'snapshot' && event.items.length === 1 && !event.resync) this.watches++;
      else this.missed.push(`the instance changed: ${JSON.stringify(event)}`);
    }
  }

  /** Starts an open loop: requests are sent when due, however many are in flight. */
  private callEvery(intervalMs: number): void {
    this.begunAt = performance.now();
    this.lastPutAt = this.begunAt;
    let dueAt = this.begunAt;
    this.timer = setInterval(() => {
      const now = performance.now();
      for (dueAt = Math.max(dueAt, now - maxLagMs); dueAt <= now; dueAt += intervalMs) this.call(this.calls++, dueAt);
    }, intervalMs);
  }

  private call(number: number, dueAt: number): void {
    const name = `${this.namespace}/d${(number >> 1) % documents}`;
    const call = (number % 2 === 0 ? this.put(name) : this.get(name))
      .catch((error: unknown) => this.failures.push(`${name}: ${error}`))
      .finally(() => {
        this.slowestCallMs = Math.max(this.slowestCallMs, performance.now() - dueAt);
        this.inFlight.delete(call);
      });
    this.inFlight.add(call);
  }

  private async put(name: string): Promise<void> {
    await this.provider.config.put(name, String(this.calls));
    this.written.set(name, (this.written.get(name) ?? 0) + 1);
    this.notePause();
  }

  private async get(name: string): Promise<void> {
    const least = this.written.get(name) ?? 0;
    const version = (await this.consumer.config.get(name))?.version ?? 0;
    if (version < least) throw new Error(`version ${version} was read after ${least} was acknowledged`);
  }

  private notePause(): void {
    const now = performance.now();
    this.longestPauseMs = Math.max(this.longestPauseMs, now - this.lastPutAt);
    this.lastPutAt = now;
  }
}
