/**
 * Owns the current endpoint, which calls try first and streams follow. While that is not good, it probes the
 * endpoints, and their states decide where the client goes.
 */
import { assert } from '../../base/assert.js';
import type { Log } from '../../base/log.js';
import type { Random } from '../../base/random.js';
import type { Tuning } from '../options.js';
import { warn } from '../warnings.js';
import type { Endpoint, EndpointState } from './endpoint.js';
import type { EndpointSet } from './endpoint-set.js';
import { otherClusterWarning } from './known-cluster.js';
import { best } from './ranking.js';
import type { WaitingCall, WaitingCalls } from './waiting.js';

export interface SelectorHost {
  readonly endpoints: EndpointSet;
  readonly waiting: WaitingCalls;
  readonly startup: { readonly isWaiting: boolean; check(): void };
  readonly tuning: Tuning;
  readonly log: Log;
  readonly random: Random;
  readonly closed: boolean;
}

export interface Follower {
  /** Called when a member has responded at a new current endpoint, or on a new connection to it. */
  follow(): void;
  uses(endpoint: Endpoint): boolean;
}

interface Search {
  readonly startedAt: number;
  readonly probed: Set<Endpoint>;
}

/** A healthy member has responded by then, so a normal start or failover sends no probe. */
const probeAfterMs = 200;
/** How long a probe must be met with silence before the next endpoint gets one. */
const patienceMs = 750;
/** The same between an address that may be unreachable and one that is known to work. */
const failbackMs = 50;

export class Selector implements WaitingCall {
  current: Endpoint;
  /** When the current endpoint was chosen, and when the followers were last sent there. All times are by performance.now(). */
  movedAt = 0;
  confirmedAt = 0;
  readonly followers = new Set<Follower>();
  /** The direction of failover, which differs between clients so that a failed member's clients do not all move to one. */
  private readonly step: 1 | -1;
  /** The state of the current endpoint when the followers were last sent there. */
  private announced: EndpointState | undefined;
  /** Set while the current endpoint is not good. */
  private search: Search | undefined;
  /** When an endpoint's state last changed, and when a call or stream last asked for an endpoint. */
  private changedAt = 0;
  private usedAt = Number.NEGATIVE_INFINITY;
  /** True if another endpoint than the current one may have a connection. */
  private hasOtherConnections = false;
  private readonly warned = new Set<string>();

  constructor(private readonly connection: SelectorHost) {
    const { all } = connection.endpoints;
    // Start at a random endpoint, so that clients spread across the members.
    const start = connection.random() * all.length;
    const first = all[Math.floor(start)];
    assert(first, 'a client has an endpoint');
    this.current = first;
    this.step = start % 1 > 0.5 ? -1 : 1;
  }

  /** Returns the endpoint for a new call. */
  pick(): Endpoint {
    this.usedAt = performance.now();
    return this.current;
  }

  /** Returns the endpoint for a call or stream that has tried some, or undefined if none is left. */
  next(isTried: (endpoint: Endpoint) => boolean): Endpoint | undefined {
    if (!isTried(this.pick())) return this.current;
    return best(this.inOrder().filter((each) => each.state !== 'foreign' && !isTried(each)));
  }

  /** Moves the client to an endpoint that has just responded. Returns false if it has been retired. */
  prefer(endpoint: Endpoint): boolean {
    if (!this.connection.endpoints.all.includes(endpoint)) return false;
    this.moveTo(endpoint);
    this.update();
    return true;
  }

  /** Call this when the endpoints or the state of one have changed. */
  update(changed?: Endpoint): void {
    const { connection, current: from } = this;
    const { endpoints, tuning, log } = connection;
    if (connection.closed) return;
    const now = performance.now();
    this.changedAt = now;
    if (changed?.state === 'foreign') this.onForeign(changed);
    if (from.state !== 'good' || !endpoints.all.includes(from)) {
      const isOld = ({ state, heardAt, checkedAt }: Endpoint) =>
        (state === 'good' || state === 'stale') && now - Math.max(heardAt, checkedAt) > tuning.watchQuietMs;
      for (const endpoint of endpoints.all) if (endpoint !== from && isOld(endpoint)) endpoint.resetState();
      const to = best(this.inOrder()) ?? from;
      // An untried endpoint keeps its turn until another is known to be better.
      if (to !== from && !(from.state === 'unknown' && to.state === 'unknown' && endpoints.all.includes(from))) {
        this.moveTo(to);
        const why = from.failure?.message ?? `its state is ${from.state}`;
        log.info({ from: from.address, to: to.address, why }, 'failed over to another member');
      }
    }
    this.hasOtherConnections ||= changed !== undefined && changed !== this.current;
    this.announce();
    connection.startup.check();
    if (this.isSearching || this.hasOtherConnections || changed?.hasSpare) connection.waiting.add(this);
    if (changed === this.current && changed.state === 'stale' && this.isSearching) this.probeNext(now);
  }

  /** Checks the current endpoint soon, for a program that starts and cannot wait long. */
  probeSoon(): void {
    if (this.connection.closed) return;
    if (this.current.state === 'good') this.current.resetState();
    this.search = undefined;
    this.changedAt = this.movedAt = performance.now();
    this.probeNext(this.movedAt);
    this.connection.waiting.add(this);
  }

  sweep(now: number): void {
    const { endpoints, startup, tuning, waiting } = this.connection;
    if (startup.isWaiting) this.current.main.observe();
    const busy = endpoints.all.filter(({ hasSpare }) => hasSpare);
    for (const endpoint of busy) endpoint.closeSpareIfUnused();
    if (this.isSearching) this.probeNext(now);
    else this.endSearch();
    if (this.search || busy.length > 0 || startup.isWaiting) return;
    // A client that may move again keeps its connections for a while, so that overloaded members get no further ones.
    if (this.hasOtherConnections && now - this.changedAt < tuning.watchQuietMs) return;
    const isUsed = (endpoint: Endpoint) =>
      endpoint === this.current || [...this.followers].some((each) => each.uses(endpoint));
    if (this.hasOtherConnections) for (const endpoint of endpoints.all) if (!isUsed(endpoint)) endpoint.disconnect();
    this.hasOtherConnections = false;
    waiting.delete(this);
  }

  abort(): void {
    this.connection.waiting.delete(this);
  }

  /** Until a member has responded, calls and streams try the endpoints themselves. An idle client soon stops searching. */
  private get isSearching(): boolean {
    const { endpoints, startup, tuning } = this.connection;
    if (this.current.state === 'good') return false;
    if (startup.isWaiting) return true;
    const isNeeded = this.followers.size > 0 || performance.now() - this.usedAt < tuning.watchQuietMs;
    return isNeeded && endpoints.all.some(({ hasResponded }) => hasResponded);
  }

  /** Probes the current endpoint, and the others once that is known to be bad or has been silent for long enough. */
  private probeNext(now: number): void {
    const { current, connection } = this;
    const { endpoints, startup, tuning } = connection;
    this.search ??= { startedAt: now, probed: new Set() };
    const isUnconfirmed = current.state === 'unknown';
    if (isUnconfirmed && now - this.movedAt < probeAfterMs) return;
    // A member may be reachable, and only hold a request until an election ends, or be sending a snapshot.
    const silenceAt = ({ main }: Endpoint) => now - Math.max(main.probedAt ?? now, main.receivedAt);
    if (isUnconfirmed) current.main.observe();
    let silentMs = isUnconfirmed ? silenceAt(current) : Number.POSITIVE_INFINITY;
    for (const endpoint of this.inOrder()) {
      const isUntried = isUnconfirmed && endpoint !== current && !endpoint.hasResponded;
      const neededMs = endpoint.hasResponded && !current.hasResponded ? failbackMs : patienceMs;
      if ((endpoint !== current && silentMs < neededMs) || (isUntried && !startup.isWaiting)) continue;
      // Each rejected connection costs a member a TLS handshake, and the streams retry by themselves.
      if (endpoint.failure?.reason === 'CONNECTION_REJECTED' && now - endpoint.checkedAt < tuning.watchQuietMs)
        continue;
      // A connection that has failed is replaced anyway.
      const hasBadMember = endpoint.state !== 'unknown' && endpoint.failure?.reason !== 'UNREACHABLE';
      if (hasBadMember && endpoints.mayBeShared(endpoint)) endpoint.openSpare();
      this.probeIfDue(endpoint, this.search, now);
      if (isUntried && endpoint.state === 'unknown') silentMs = Math.min(silentMs, silenceAt(endpoint));
    }
  }

  /** Responses count as probes. The interval grows with the length of the search. */
  private probeIfDue(endpoint: Endpoint, { startedAt, probed }: Search, now: number): void {
    const { deniedMs, watchQuietMs } = this.connection.tuning;
    const { main, state, checkedAt } = endpoint;
    // At an address that may drop every packet, a lease would not survive many slow rounds.
    const isUrgent = !this.current.hasResponded && endpoint.hasResponded && now - startedAt < watchQuietMs;
    const grownMs = isUrgent ? 0 : Math.min(deniedMs, (now - startedAt) / 2);
    const intervalMs = state === 'unknown' ? 0 : Math.max(probeAfterMs, grownMs);
    const isDue = main.probedAt === undefined ? now - checkedAt >= intervalMs : now - main.probedAt >= watchQuietMs;
    if (!isDue || (main.probedAt !== undefined && endpoint.isCongested)) return;
    probed.add(endpoint);
    main.stopProbing();
    main.probe();
  }

  private endSearch(): void {
    for (const endpoint of this.search?.probed ?? [])
      if (endpoint !== this.current || endpoint.state !== 'good') endpoint.main.stopProbing();
    this.search = undefined;
  }

  private moveTo(endpoint: Endpoint): void {
    this.current = endpoint;
    this.movedAt = performance.now();
    this.announced = undefined;
    this.hasOtherConnections = true;
  }

  /** Sends the streams to the current endpoint once it has responded. Until then, their old streams may still work. */
  private announce(): void {
    const { announced } = this;
    const { state } = this.current;
    if (state === 'unknown' || state === announced) return;
    this.announced = state;
    if (state !== 'good' && (state !== 'stale' || announced === 'good')) return;
    this.confirmedAt = performance.now();
    // A stream must not move while it handles a response.
    queueMicrotask(() => {
      for (const follower of [...this.followers]) follower.follow();
    });
  }

  private onForeign(endpoint: Endpoint): void {
    const { address } = endpoint;
    const fields = { address };
    if (!this.warned.has(address))
      warn(this.connection.log, { code: 'QUORATE_OTHER_CLUSTER', message: otherClusterWarning, fields });
    this.warned.add(address);
    // The other cluster should not count this client as one of its own.
    endpoint.disconnect();
  }

  /** Starts with the current endpoint, unless that has been retired. */
  private inOrder(): Endpoint[] {
    const { all } = this.connection.endpoints;
    const ordered = this.step > 0 ? all : all.toReversed();
    const at = Math.max(0, ordered.indexOf(this.current));
    return [...ordered.slice(at), ...ordered.slice(0, at)];
  }
}
