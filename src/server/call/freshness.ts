/**
 * Tracks whether this member's state is fresh, and how old it is otherwise. Service discovery falls back to local
 * state when the member is cut off, because an old list with its true age is better than none.
 */
import type { QuorateError } from '../../base/errors.js';
import { limits } from '../../base/limits.js';
import type { Replica, RequestHandle } from '../../replica/types.js';

export interface FreshnessOptions {
  readonly electionMs: number;
  /** The age of the stored state when the member started. */
  readonly ageAtStartMs: number;
  /** Called with the age when the member is cut off, and with 0 when it is fresh again. */
  readonly onChange?: (staleMs: number) => void;
}

/** Bounds the addresses that `shouldRedirect` remembers. */
const maxRedirected = 10_000;

/** Returns 0 while the member is fresh, and otherwise the time since it last was. */
export function staleMsOf({ staleSinceMs }: Pick<Replica, 'staleSinceMs'>): number {
  return staleSinceMs === undefined ? 0 : Math.max(1, Math.round(performance.now() - staleSinceMs));
}

export class Freshness {
  /** Called at every check while the member is cut off. `isNew` is true the first time. */
  readonly cutOffListeners = new Set<(isNew: boolean) => void>();
  /**
   * True if this member cannot send to a leader that is committing without it. Unlike in a partition, its clients can
   * most likely reach a member that has newer data.
   */
  isLeftBehind = false;
  /** When this member last heard from a leader, or started. */
  private contactAt = 0;
  private checkedAt = 0;
  private wasLeader = false;
  private hasBeenFresh = false;
  private hasLostContact = false;
  private isReported = false;
  private confirmation: RequestHandle | undefined;
  private readonly redirectedAt = new Map<string, number>();

  constructor(
    private readonly replica: Replica,
    private readonly options: FreshnessOptions = { electionMs: 1_000, ageAtStartMs: 0 },
  ) {}

  get staleMs(): number {
    return staleMsOf(this.replica);
  }

  /** True if no read barrier can succeed, and this member has state that it may serve instead. */
  get isCutOff(): boolean {
    const { replica } = this;
    if (!this.hasLostContact || replica.isBehind || replica.differsFromMajority) return false;
    return replica.machine.appliedIndex > 0;
  }

  /** True if so many voters refuse connections that no member can have a quorum. A timeout proves nothing. */
  get isQuorumLost(): boolean {
    const { members, peerQueries } = this.replica;
    const voters = members.filter(({ learner }) => !learner);
    const down = voters.filter(({ id }) => peerQueries.linkTo(id).connection === 'refused');
    return down.length > 0 && 2 * down.length >= voters.length;
  }

  start(): void {
    this.contactAt = this.checkedAt = performance.now();
    this.replica.staleSinceMs = this.contactAt - this.options.ageAtStartMs;
    // A leader has every committed entry.
    if (this.replica.status().role === 'leader') this.onFresh();
    else this.confirm();
  }

  stop(): void {
    this.cancelConfirmation();
  }

  /** Call this a few times per second. */
  check(): void {
    const { replica } = this;
    const now = performance.now();
    const limitMs = Math.max(limits.staleAfterMs, 2 * this.options.electionMs);
    // Raft counts ticks, so it does not notice that the process was suspended.
    if (now - this.checkedAt > limitMs) replica.staleSinceMs ??= this.contactAt;
    this.checkedAt = now;
    const { role, leader, leaderContactAgeMs, lag, outdatedMs } = replica.status();
    if (leader !== undefined) this.contactAt = now - leaderContactAgeMs;
    // A leader steps down an election timeout after it last heard from a quorum.
    else if (this.wasLeader) this.contactAt -= this.options.electionMs;
    this.wasLeader = role === 'leader';
    // A member that has just started may be far behind a healthy cluster that it has not reached yet.
    const graceMs = this.hasBeenFresh ? limitMs : Math.max(limitMs, limits.staleAfterStartMs);
    this.hasLostContact = now - this.contactAt > graceMs || (leader === undefined && this.isQuorumLost);
    // A member that is still catching up after its start has nothing worth serving.
    this.hasLostContact ||= lag !== undefined && this.hasBeenFresh;
    this.isLeftBehind = lag?.isDisconnected === true && lag.missesCommits;
    if (lag && outdatedMs !== undefined) replica.staleSinceMs = now - outdatedMs;
    // The last heartbeats may have brought no data.
    if (this.hasLostContact) replica.staleSinceMs ??= Math.min(this.contactAt, now - (outdatedMs ?? 0));
    // A slow member completes barriers too, but long after they have proved anything.
    if (lag) this.cancelConfirmation();
    else if (replica.staleSinceMs !== undefined && !this.confirmation) this.confirm();
    if (this.isCutOff) this.reportCutOff();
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

  private reportCutOff(): void {
    const isNew = !this.isReported;
    this.isReported = true;
    this.replica.subscribers.readers.noteCutOff();
    if (isNew) this.options.onChange?.(this.staleMs);
    for (const listener of [...this.cutOffListeners]) if (this.cutOffListeners.has(listener)) listener(isNew);
  }

  /** Hearing from a leader is not enough: only a read barrier proves that this member has caught up. */
  private confirm(): void {
    let isDone = false;
    const barrier = this.replica.readBarrier(performance.now() + limits.defaultDeadlineMs, (error) => {
      isDone = true;
      this.confirmation = undefined;
      if (!error) this.onFresh();
    });
    if (!isDone) this.confirmation = barrier;
  }

  private cancelConfirmation(): void {
    this.confirmation?.cancel();
    this.confirmation = undefined;
  }

  private onFresh(): void {
    if (this.isReported || !this.hasBeenFresh) this.options.onChange?.(0);
    this.replica.staleSinceMs = undefined;
    this.contactAt = performance.now();
    this.hasBeenFresh = true;
    this.hasLostContact = false;
    this.isReported = false;
    this.redirectedAt.clear();
  }
}
