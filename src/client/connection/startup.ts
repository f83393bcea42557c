/**
 * The wait of a starting program that could go on without the cluster, for example from a cache. Once one wait has found
 * an outage, the others end at once.
 */
import { setLongTimeout, within } from '../../base/async/timers.js';
import { Code, QuorateError } from '../../base/errors.js';
import { clusterService, type ListMembersResponse } from '../../wire/proto/gen/quorate.js';
import { isUnavailable } from '../errors.js';
import type { Connection } from './connection.js';
import type { Endpoint } from './endpoint.js';
import { withoutOperation } from './operation.js';
import type { Cancellable } from './transport.js';

/** Needs no quorum, so its header shows at once whether the member has one, and which cluster it belongs to. */
const probe = { method: clusterService.listMembers, convert: ({ header }: ListMembersResponse) => header };

/** A healthy member has responded by then, so a normal start sends no probe. */
const probeAfterMs = 250;
/** Each further probe costs a connection, so a member that is merely busy gets more time. */
const silentAfterMs = 750;
/** A response that keeps arriving extends a wait to at most this many times its length. */
const maxExtension = 10;
const noQuorum = 'no quorum';
const timedOut = 'timed out';

export class Startup {
  /** Why each member last failed, since the last response from a member with a quorum. */
  private readonly failures = new Map<Endpoint, string>();
  private failedAt = 0;
  /** True until the client has been served, or has logged why not. */
  private owesWarning = true;
  /** Further failures extend an outage. It expires so that an idle client tries the cluster again. */
  private outageUntil = 0;
  private readonly waiters = new Set<() => void>();
  private search: AbortController | undefined;

  constructor(private readonly connection: Connection) {}

  get lacksQuorum(): boolean {
    return [...this.failures.values()].includes(noQuorum);
  }

  /** Why the cluster has not served this client. */
  get cause(): string {
    if (this.lacksQuorum) return noQuorum;
    return [...new Set(this.failures.values())].sort().join('; ') || timedOut;
  }

  /**
   * Calls `giveUp` after `ms`, or sooner once every member has failed or has no quorum.
   * @param isPatient true to wait the full time in any case
   */
  wait(ms: number, giveUp: () => void, isPatient = false): Cancellable {
    // Earlier failures may be long over.
    if (this.waiters.size === 0 && !this.isOutage && performance.now() - this.failedAt > probeAfterMs)
      this.failures.clear();
    const cancel = (): void => {
      timer.cancel();
      probing.cancel();
      this.waiters.delete(onOutage);
      if (this.waiters.size > 0) return;
      this.search?.abort();
      this.search = undefined;
    };
    const onOutage = (): void => {
      if (isPatient) return;
      cancel();
      giveUp();
    };
    const timer = setLongTimeout(() => {
      cancel();
      const { ring } = this.connection;
      if (ms >= ring.tuning.startMs && !ring.isReceiving(ring.tuning.hedgeAfterMs)) this.noteOutage();
      giveUp();
    }, ms);
    const probing = setLongTimeout(() => this.startSearch(), probeAfterMs);
    this.waiters.add(onOutage);
    this.check();
    return { cancel };
  }

  /** Like wait(), for state that may be large. The time counts from when a large response was last still arriving. */
  waitForState(ms: number, giveUp: () => void, isPatient = false): Cancellable {
    const limit = performance.now() + maxExtension * ms;
    const cancel = (): void => {
      clearInterval(polling);
      waiting.cancel();
    };
    const onTimeout = (): void => {
      cancel();
      giveUp();
    };
    let waiting = this.wait(ms, onTimeout, isPatient);
    const pollMs = Math.min(ms / 4, probeAfterMs);
    const polling = setInterval(() => {
      if (!this.connection.ring.isReceiving(2 * pollMs) || performance.now() + ms > limit) return;
      const previous = waiting;
      waiting = this.wait(ms, onTimeout, isPatient);
      previous.cancel();
    }, pollMs).unref();
    return { cancel };
  }

  /** Called when a member with a quorum has served a watch or a registration. */
  onServed(): void {
    if (this.failures.size > 0) this.failures.clear();
    this.outageUntil = 0;
    this.owesWarning = false;
  }

  onStale(endpoint: Endpoint): void {
    this.note(endpoint, noQuorum);
  }

  /** @param error undefined if the member has fallen silent */
  onFailure(endpoint: Endpoint, error: QuorateError | undefined): void {
    this.note(endpoint, summaryOf(error));
  }

  private note(endpoint: Endpoint, cause: string): void {
    // A member without a quorum also lets requests time out.
    if (cause !== timedOut || !this.failures.has(endpoint)) this.failures.set(endpoint, cause);
    this.failedAt = performance.now();
    this.check();
  }

  private get isOutage(): boolean {
    return performance.now() < this.outageUntil;
  }

  /** Call this when the endpoints have changed. */
  check(): void {
    const { ring } = this.connection;
    const isExhausted = ring.isExhaustedBy(this.failures);
    if (this.isOutage || (isExhausted && this.waiters.size > 0)) this.noteOutage();
    if (!isExhausted || !this.owesWarning) return;
    this.owesWarning = false;
    ring.log.warn({ error: this.cause }, 'the cluster is unavailable; retrying');
  }

  private noteOutage(): void {
    this.outageUntil = performance.now() + 2 * this.connection.ring.tuning.watchQuietMs;
    // The stale response that completes a round must be delivered first.
    setImmediate(() => {
      if (this.isOutage) for (const onOutage of this.waiters) onOutage();
    });
  }

  private startSearch(): void {
    if (this.search) return;
    this.search = new AbortController();
    void this.findMember(this.search.signal);
  }

  /**
   * Moves the client to a member with a quorum. A watch would take longer than the whole wait to leave a member that is
   * dead or cut off. The probes overlap, so that a slow member still counts.
   */
  private async findMember(signal: AbortSignal): Promise<void> {
    const { ring, rebalancer } = this.connection;
    const asked = new Set<Endpoint>();
    let isFound = false;
    for (let next = ring.preferred; !asked.has(next) && !isFound && !signal.aborted; next = ring.after(next)) {
      const endpoint = next;
      asked.add(endpoint);
      const asking = this.isServing(endpoint, signal).then((isServing) => {
        if (!isServing || isFound || signal.aborted) return;
        isFound = true;
        rebalancer.moveTo(endpoint);
      });
      const patienceMs = this.lacksQuorum ? probeAfterMs : silentAfterMs;
      await this.awaitProbe(endpoint, asking, patienceMs);
    }
  }

  /** The response may be queued behind a snapshot, which would start again on another member. */
  private async awaitProbe(endpoint: Endpoint, asking: Promise<void>, patienceMs: number): Promise<void> {
    const { hedgeAfterMs } = this.connection.ring.tuning;
    for (let leftMs = patienceMs; endpoint.isReceiving(hedgeAfterMs) || leftMs > 0; leftMs -= probeAfterMs)
      if (await within(asking, probeAfterMs, { ref: false })) return;
  }

  /** A member that rejects the probe will explain that to the watch too. */
  private async isServing(endpoint: Endpoint, signal: AbortSignal): Promise<boolean> {
    try {
      const isStale = Boolean((await this.connection.unary(probe, {}, { signal }, endpoint))?.staleMs);
      if (isStale) this.onStale(endpoint);
      return !isStale;
    } catch (error) {
      if (!(error instanceof QuorateError) || error.reason === 'CANCELLED') return false;
      if (!isUnavailable(error) && error.code !== Code.UNAVAILABLE) return true;
      if (endpoint.isReceiving(this.connection.ring.tuning.hedgeAfterMs)) return true;
      this.onFailure(endpoint, error);
      return false;
    }
  }
}

/** Only the transport's message tells a refusal from other failures. */
function summaryOf(error: QuorateError | undefined): string {
  if (!error || error.reason === 'DEADLINE_EXCEEDED') return timedOut;
  if (error.reason === 'NO_QUORUM') return noQuorum;
  return error.message.includes('ECONNREFUSED') ? 'connection refused' : withoutOperation(error);
}
