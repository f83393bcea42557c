/** What the manual promises a program. It sees only the program's results and the requests that reach the members. */
import type { Cluster } from './cluster.js';
import { callTimeoutMs, type Deadlines } from './deadlines.js';
import type { Faults } from './faults.js';
import type { Member } from './member.js';
import { probePaths } from './methods.js';
import type { Network } from './network.js';
import type { Lease } from './store.js';

export type Checker =
  /** A write's reported outcome is true, and it is applied at most once. */
  | 'outcomes'
  /** A view shows a state that the cluster had, and never an older one than before. */
  | 'views'
  /** While a healthy member is within reach, views become current, calls are served and leases are kept. */
  | 'freshness'
  | 'calls'
  | 'leases'
  /** Another cluster gets no data and no credentials. */
  | 'isolation'
  /** In a healthy cluster, the client does not move, warn or use further connections. */
  | 'calm'
  /** After `close()`, nothing keeps the process alive. */
  | 'closing';

export interface Violation {
  readonly checker: Checker;
  readonly sentence: string;
}

/** A call does not start a backoff that would outlast it. */
const maxBackoffMs = 500;
/** From "The outcome of a failed write". */
const unknownOutcomes = ['OUTCOME_UNKNOWN', 'DEADLINE_EXCEEDED', 'NO_QUORUM', 'CANCELLED'];

export interface CallRecord {
  readonly what: string;
  readonly startedAt: number;
  /** When the first call of the same loop started since the last fault began or ended. */
  readonly firstTriedAt: number;
  readonly sentBytes: number;
  /** The reason of its error. */
  readonly error: string | undefined;
}

export interface WriteRecord {
  readonly key: string;
  readonly error: string | undefined;
  readonly revision?: number;
}

export interface ViewState {
  readonly revision: number;
  readonly current: ReadonlyMap<string, { readonly revision: number }>;
}

export function seconds(ms: number): string {
  return `${(ms / 1_000).toFixed(1)} s`;
}

export class Oracle {
  /** The first of each checker. */
  readonly violations: Violation[] = [];
  readonly registrations: { readonly lease: string }[] = [];
  private readonly usedSockets = new Set<object>();

  constructor(
    private readonly cluster: Cluster,
    private readonly network: Network,
    private readonly faults: Faults,
    readonly deadlines: Deadlines,
  ) {}

  report(checker: Checker, what: string): void {
    if (this.violations.some((each) => each.checker === checker)) return;
    this.cluster.trace.note('VIOLATION', checker, what);
    this.violations.push({ checker, sentence: `at ${seconds(this.now)}, ${what}` });
  }

  onRequest(member: Member, path: string, hasCredentials: boolean, socket: object): void {
    if (member.cluster !== this.cluster && (hasCredentials || !probePaths.includes(path)))
      this.report('isolation', `another cluster got ${path}${hasCredentials ? ' with credentials' : ''}`);
    // A request that is queued behind a large response may use another connection.
    if (this.usedSockets.add(socket).size > 1 && !this.network.wasCongested)
      this.onCommotion(`used a second connection for ${path}`);
  }

  /** The client has done something that needs a cause. */
  onCommotion(what: string): void {
    if (this.faults.episodes.length === 0) this.report('calm', `in a healthy cluster, the client ${what}`);
  }

  onCall({ what, startedAt, firstTriedAt, sentBytes, error }: CallRecord): void {
    const { deadlines, now } = this;
    const tookMs = now - startedAt;
    const result = `${what} ${error ? `failed with ${error} after` : 'took'} ${seconds(tookMs)}`;
    const { stableSince, reachableSince } = deadlines;
    const hasRecovered = firstTriedAt >= stableSince && startedAt > firstTriedAt + deadlines.recoveryMs(stableSince);
    const allowedMs = hasRecovered
      ? deadlines.slowCallMs(startedAt, sentBytes)
      : deadlines.failoverMs(startedAt, sentBytes);
    if (now - Math.max(startedAt, reachableSince) > allowedMs)
      this.report('calls', `${result}, but a healthy member could serve it in ${seconds(allowedMs)}`);
    else if (error && tookMs < callTimeoutMs - maxBackoffMs - 200)
      this.report('calls', `${result}, long before its timeout`);
  }

  onExpiry({ id, instance, ttlMs, renewedAt }: Lease): void {
    // The program cannot renew a lease whose grant never reached it.
    if (!this.registrations.some(({ lease }) => lease === id)) return;
    const { deadlines, now } = this;
    const dueAt = renewedAt + ttlMs / 3;
    const hadMs = now - Math.max(dueAt, deadlines.reachableSince);
    if (hadMs > deadlines.failoverMs(dueAt))
      this.report('leases', `the lease of ${instance} expired, although it could be renewed for ${seconds(hadMs)}`);
  }

  onViewChange(group: string, view: ViewState, previous: number): void {
    if (view.revision < previous)
      this.report('views', `${group} went back from revision ${previous} to ${view.revision}`);
    const expected = this.cluster.store.stateOf(group, view.revision);
    const held = [...view.current.values()].map(({ revision }) => revision);
    const revisions = new Set([...expected.values()].map(({ revision }) => revision));
    if (held.length !== revisions.size || !held.every((revision) => revisions.has(revision)))
      this.report('views', `${group} differs from the cluster's state at revision ${view.revision}`);
  }

  checkFreshness(group: string, view: ViewState, openedAt: number): void {
    const { deadlines, now } = this;
    const since = Math.max(openedAt, deadlines.stableSince);
    if (now - since < deadlines.recoveryMs(since) + deadlines.loadMs) return;
    const dueAt = now - deadlines.callMs - deadlines.lagMs(now) - (this.network.wasCongested ? deadlines.loadMs : 0);
    const missed = this.cluster.store.entriesOf(group).find(({ revision }) => revision > view.revision);
    if (missed && missed.at < dueAt)
      this.report(
        'freshness',
        `${group} lacks a change from ${seconds(missed.at)}, with no new fault since ${seconds(since)}`,
      );
  }

  /** Call this at the end, because a write can be applied after its caller has given up. */
  checkWrites(group: string, writes: readonly WriteRecord[]): void {
    const entries = this.cluster.store.entriesOf(group);
    const counts = new Map<string, number[]>();
    for (const { key, revision } of entries) counts.set(key, [...(counts.get(key) ?? []), revision]);
    let lastAcknowledged = 0;
    for (const { key, error, revision } of writes) {
      const [applied, again] = counts.get(key) ?? [];
      const fail = (what: string) => this.report('outcomes', `the write of ${group}/${key} ${what}`);
      if (again !== undefined) fail('was applied twice');
      else if (error === undefined) {
        if (applied === undefined) fail('was acknowledged, but not applied');
        else if (applied !== (revision ?? applied)) fail(`has revision ${applied}, but ${revision} was reported`);
        else if (applied < lastAcknowledged) fail('was applied out of order');
        lastAcknowledged = applied ?? lastAcknowledged;
      } else if (applied !== undefined && !unknownOutcomes.includes(error))
        fail(`failed with ${error}, but was applied`);
    }
  }

  private get now(): number {
    return this.cluster.clock.now;
  }
}
