/**
 * What requests do while this member is cut off (replica/monitor/recency.ts). Service discovery falls back to local
 * state, because an old list with its true age is better than none.
 */
import type { QuorateError } from '../../base/errors.js';
import type { MemberId } from '../../base/ids.js';
import { limits } from '../../base/limits.js';
import type { Replica, RequestHandle } from '../../replica/types.js';

export interface FreshnessOptions {
  /** The age of the stored state when the member started. */
  readonly ageAtStartMs: number;
  /** Called with the age when the member is cut off, and with 0 when it is fresh again. */
  readonly onChange?: (staleMs: number) => void;
}

/** Bounds the addresses that `shouldRedirect` remembers. */
const maxRedirected = 10_000;

export class Freshness {
  /** Called at every check while the member is cut off. `isNew` is true the first time. */
  readonly cutOffListeners = new Set<(isNew: boolean) => void>();
  /**
   * True if this member cannot send to a leader that is committing without it. Unlike in a partition, its clients can
   * most likely reach a member that has newer data.
   */
  isLeftBehind = false;
  private hasLostContact = false;
  /** The state that was last reported to `onChange`. */
  private reported: 'fresh' | 'cut off' | undefined;
  private readonly redirectedAt = new Map<string, number>();

  constructor(
    private readonly replica: Replica,
    private readonly options: FreshnessOptions = { ageAtStartMs: 0 },
  ) {
    replica.recency.assumeAge(options.ageAtStartMs);
  }

  get staleMs(): number {
    return this.replica.recency.staleMs;
  }

  /** True if no read barrier can succeed, and this member has state that it may serve instead. */
  get isCutOff(): boolean {
    const { replica } = this;
    if (!this.hasLostContact || this.staleMs === 0 || replica.isBehind || replica.differsFromMajority) return false;
    return replica.machine.appliedIndex > 0;
  }

  /** True if so many voters refuse connections that no member can have a quorum. A timeout proves nothing. */
  get isQuorumLost(): boolean {
    return this.lacksQuorum((id) => this.replica.peerQueries.isDown(id));
  }

  /** Call this a few times per second. */
  check(): void {
    const { recency, peerQueries } = this.replica;
    const { leader, lag } = this.replica.status();
    // A peer that this member has never reached may be about to start.
    const hasStopped = (id: MemberId) => peerQueries.linkTo(id).connection === 'refused';
    this.hasLostContact = recency.isCutOff || (leader === undefined && this.lacksQuorum(hasStopped));
    this.isLeftBehind = lag?.isDisconnected === true && lag.missesCommits;
    if (this.hasLostContact) recency.markStale();
    if (this.isCutOff) this.reportCutOff();
    else if (this.staleMs === 0 && this.reported !== 'fresh') this.reportFresh();
  }

  /** Like Replica.readBarrier, but also succeeds as soon as this member is cut off. */
  barrier(deadlineMs: number, done: (error: QuorateError | undefined) => void): RequestHandle {
    let barrier: RequestHandle | undefined;
    const cancel = (): void => {
      this.cutOffListeners.delete(fallBack);
      barrier?.cancel();
    };
    const finish = (error: QuorateError | undefined): void => {
      cancel();
      done(error);
    };
    const fallBack = (): void => finish(undefined);
    if (this.isCutOff) fallBack();
    else {
      this.cutOffListeners.add(fallBack);
      barrier = this.replica.readBarrier(deadlineMs, finish);
    }
    return { cancel };
  }

  /**
   * For clients that cannot see a response's age and change members only after an error. Returns true if the client
   * should get an error, because another member may be fresh. If it comes back, it has found none, and is served.
   */
  shouldRedirect(client: string): boolean {
    if (!this.isCutOff || this.isQuorumLost) return false;
    const { redirectedAt } = this;
    const now = performance.now();
    const hasReturned = now - (redirectedAt.get(client) ?? Number.NEGATIVE_INFINITY) < limits.staleRedirectMs;
    redirectedAt.delete(client);
    if (hasReturned || redirectedAt.size >= maxRedirected) return false;
    redirectedAt.set(client, now);
    return true;
  }

  private lacksQuorum(isDown: (id: MemberId) => boolean): boolean {
    const voters = this.replica.members.filter(({ learner }) => !learner);
    const down = voters.filter(({ id }) => isDown(id));
    return down.length > 0 && 2 * down.length >= voters.length;
  }

  private reportCutOff(): void {
    const isNew = this.reported !== 'cut off';
    this.reported = 'cut off';
    this.replica.subscribers.readers.noteCutOff();
    if (isNew) this.options.onChange?.(this.staleMs);
    for (const listener of [...this.cutOffListeners]) if (this.cutOffListeners.has(listener)) listener(isNew);
  }

  private reportFresh(): void {
    this.reported = 'fresh';
    this.options.onChange?.(0);
    this.redirectedAt.clear();
  }
}
