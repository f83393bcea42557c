/**
 * Tracks drain requests, which wait until all subscribers of a service have acknowledged a revision. Every member is
 * asked for the state of its subscribers, and then reports changes (drain-reporter.ts).
 */
import type { QuorateError } from '../base/errors.js';
import type { MemberId } from '../base/ids.js';
import { limits } from '../base/limits.js';
import { SubscribersQuery as Query, SubscribersState as State } from '../wire/proto/gen/internal.js';
import { DrainReporter } from './drain-reporter.js';
import type { SubscribersMessage, Transport } from './transport/transport.js';
import type { DrainQuery, RequestHandle, SubscriberProgress } from './types.js';
import type { ConsumersReport, Subscribers } from './watch/subscribers.js';

/** A query is resent if its response takes longer than this. */
const responseTimeoutMs = 250;

/** The part of the member that drains use. */
export interface DrainsHost {
  readonly memberId: MemberId;
  readonly members: readonly { readonly id: MemberId }[];
  readonly subscribers: Subscribers;
  /** Refreshes `subscribers.reconnecting`. Called on each tick, drain request and peer message. */
  updateReconnecting?(): void;
}

/** The most recent disconnect from a member, which may have reconnected since. */
interface Disconnect {
  readonly since: number;
  /** The connection was refused, so the member's process is not running. */
  readonly refused: boolean;
}

type Done = (error: QuorateError | undefined, known: SubscriberProgress | undefined) => void;

interface PeerResponse {
  readonly state: ConsumersReport;
  readonly at: number;
}

interface Pending {
  readonly token: number;
  readonly query: DrainQuery;
  readonly startedAt: number;
  readonly deadline: number;
  readonly done: Done;
  /** The latest response from each peer, and the latest query to it. */
  readonly responses: Map<MemberId, PeerResponse>;
  readonly queries: Map<MemberId, { readonly at: number; readonly sought: string }>;
}

export class Drains {
  private readonly pending = new Map<number, Pending>();
  private lastToken = 0;
  private readonly disconnects = new Map<MemberId, Disconnect>();
  /** The member list at the last check, and for each removed member the time until which drains still wait for it. */
  private listed: DrainsHost['members'];
  private readonly former = new Map<MemberId, number>();
  private readonly startedAt: number;
  private readonly reporter: DrainReporter;

  /**
   * @param now a monotonic clock in milliseconds
   * @param restarted true if this member has run before, so its former subscribers may not have reconnected yet
   */
  constructor(
    private readonly host: DrainsHost,
    private readonly transport: Pick<Transport, 'isConnected' | 'send'>,
    private readonly now: () => number,
    restarted: boolean,
  ) {
    this.startedAt = now();
    this.listed = host.members;
    this.reporter = new DrainReporter(host.subscribers, now, (to, token, data) => this.send(to, token, true, data));
    if (restarted) this.disconnects.set(host.memberId, { since: this.startedAt, refused: true });
  }

  /**
   * Starts waiting for a service's subscribers to acknowledge a revision.
   * @param deadline when `done` is called with a partial result, on the `now` clock
   */
  add(query: DrainQuery, deadline: number, done: Done): RequestHandle {
    this.host.updateReconnecting?.();
    const token = ++this.lastToken;
    const pending: Pending = {
      token,
      query,
      startedAt: this.now(),
      deadline,
      done,
      responses: new Map(),
      queries: new Map(),
    };
    this.pending.set(token, pending);
    this.poll(pending);
    return { cancel: () => void this.pending.delete(token) };
  }

  onMessage({ from, token, isResponse, data }: SubscribersMessage): void {
    this.host.updateReconnecting?.();
    if (!isResponse) {
      this.reporter.onQuery(from, token, data);
      return;
    }
    const pending = this.pending.get(token);
    if (!pending) return;
    pending.responses.set(from, { state: State.decode(data), at: this.now() });
    this.settle(pending);
  }

  onConnected(peer: MemberId): void {
    this.reporter.forget(peer);
    const loss = this.disconnects.get(peer);
    if (loss) this.disconnects.set(peer, { ...loss, refused: false });
  }

  onDisconnected(peer: MemberId, refused: boolean): void {
    const now = this.now();
    this.reporter.forget(peer);
    this.disconnects.set(peer, { since: now, refused });
    if (refused && this.former.has(peer)) this.former.set(peer, now + limits.subscriberReturnMs);
    // Discard the disconnected peer's responses. They are stale, because its clients will reconnect to other members.
    for (const { responses, queries } of this.pending.values()) {
      responses.delete(peer);
      queries.delete(peer);
    }
  }

  tick(): void {
    this.host.updateReconnecting?.();
    this.noteMembers();
    this.reporter.tick();
    for (const pending of this.pending.values()) this.poll(pending);
  }

  failAll(error: QuorateError): void {
    for (const { token, done } of [...this.pending.values()]) {
      this.pending.delete(token);
      done(error, undefined);
    }
  }

  /** Queries the peers whose next query is due. */
  private poll(pending: Pending): void {
    const now = this.now();
    const sought = vanishedIn(this.states(pending));
    const next = { at: now, sought: JSON.stringify(sought) };
    for (const peer of this.peers) {
      const last = pending.queries.get(peer);
      if (last && now - last.at < pauseMs(pending.responses.get(peer), last.sought === next.sought)) continue;
      pending.queries.set(peer, next);
      this.send(peer, pending.token, false, Query.encode({ ...pending.query, sought }));
    }
    this.settle(pending);
  }

  /**
   * Tracks removed members. A removed member keeps serving clients until it learns of its removal, which can take long
   * if it is unreachable.
   */
  private noteMembers(): void {
    const { members } = this.host;
    if (members === this.listed) return;
    const now = this.now();
    for (const { id } of this.listed) {
      if (members.some((member) => member.id === id)) continue;
      this.former.set(
        id,
        now + (this.disconnects.get(id)?.refused ? limits.subscriberReturnMs : limits.memberUnreachableMs),
      );
    }
    for (const { id } of members) this.former.delete(id);
    this.listed = members;
  }

  private settle(pending: Pending): void {
    this.noteMembers();
    // Read the clock once. With two readings, the drain could complete while its result still lists a member as not
    // having responded.
    const now = this.now();
    const members = this.membersAt(now);
    const known = this.known(pending, members, now);
    const complete =
      known.acknowledged === known.subscribers &&
      !known.remainingMs &&
      !members.some((id) => this.isAwaited(id, pending, now));
    if (!complete && now < pending.deadline) return;
    this.pending.delete(pending.token);
    pending.done(undefined, known);
  }

  private known(pending: Pending, members: readonly MemberId[], now: number): SubscriberProgress {
    const states = this.states(pending);
    const found = new Set(states.flatMap((state) => state.found));
    const vanished = vanishedIn(states).filter((name) => !found.has(name));
    let subscribers = vanished.length;
    let acknowledged = 0;
    for (const state of states) {
      subscribers += state.subscribers + state.unnamed;
      acknowledged += state.acknowledged;
    }
    const missing = [...states.flatMap((state) => state.missing), ...vanished].slice(0, limits.drainSubscribersListed);
    const unreachable = members.filter((id) => !this.hasResponded(id, pending, now) || this.isLost(id, pending, now));
    return { subscribers, acknowledged, missing, silent: unreachable, ...cacheProgress(pending, states, now) };
  }

  /** Returns the subscriber progress on this member, followed by the latest progress that each peer reported. */
  private states({ query, responses }: Pending): ConsumersReport[] {
    const others = this.peers.flatMap((peer) => responses.get(peer)?.state ?? []);
    return [this.host.subscribers.report({ ...query, sought: vanishedIn(others) }), ...others];
  }

  /**
   * Returns true if the drain must still wait for this member. It does not wait for one that refuses connections or has
   * been unreachable for a long time, because that member's clients have moved to other members.
   */
  private isAwaited(id: MemberId, pending: Pending, now: number): boolean {
    if (this.isLost(id, pending, now)) return true;
    if (this.hasResponded(id, pending, now)) return false;
    if (this.transport.isConnected(id)) return true;
    const { since, refused } = this.disconnects.get(id) ?? { since: this.startedAt, refused: false };
    return !refused && now - since < limits.memberUnreachableMs;
  }

  /**
   * After a disconnect, a member's subscribers are unaccounted for until they have had time to reconnect somewhere.
   * That holds even if the member is back, because it has forgotten them.
   */
  private isLost(id: MemberId, { responses }: Pending, now: number): boolean {
    const state = id === this.host.memberId ? this.host.subscribers : responses.get(id)?.state;
    if (this.former.has(id) || state?.reconnecting) return true;
    const loss = this.disconnects.get(id);
    return loss !== undefined && now - loss.since < limits.subscriberReturnMs;
  }

  /**
   * Returns true if the member has reported on its subscribers recently. An older report may be stale, because
   * subscribers can move between members.
   */
  private hasResponded(id: MemberId, { responses }: Pending, now: number): boolean {
    if (id === this.host.memberId) return true;
    const response = responses.get(id);
    return response !== undefined && now - response.at < limits.drainResponseMs;
  }

  /** Returns the current members, plus removed members whose clients may not have reconnected elsewhere yet. */
  private membersAt(now: number): MemberId[] {
    const present = this.host.members.map(({ id }) => id);
    if (this.former.size === 0) return present;
    for (const [id, until] of this.former) if (now >= until) this.former.delete(id);
    return [...present, ...this.former.keys()];
  }

  private get peers(): MemberId[] {
    return this.membersAt(this.now()).filter((id) => id !== this.host.memberId);
  }

  private send(to: MemberId, token: number, isResponse: boolean, data: Uint8Array): void {
    this.transport.send({ kind: 'subscribers', from: this.host.memberId, to, token, isResponse, data });
  }
}

/** A minimum drain time is the operator's statement about caches and polls, so it replaces estimates and warnings. */
function cacheProgress({ query: { caches }, startedAt }: Pending, states: readonly ConsumersReport[], now: number) {
  if (!caches) return {};
  const { minDrainMs, cachedMs, elapsedMs } = caches;
  const staleMs = Math.max(cachedMs, ...states.flatMap((state) => [state.cachedMs, minDrainMs || state.polledMs]));
  const readers = minDrainMs > 0 ? [] : [...new Set(states.flatMap((state) => state.readers))];
  return {
    remainingMs: Math.max(0, Math.ceil(staleMs - elapsedMs - (now - startedAt))),
    unconfirmed: readers.slice(0, limits.drainSubscribersListed),
  };
}

function vanishedIn(states: readonly ConsumersReport[]): string[] {
  return [...new Set(states.flatMap((state) => state.vanished))];
}

/** Returns the time between two queries to a peer. */
function pauseMs(response: PeerResponse | undefined, isSameQuery: boolean): number {
  if (!response) return responseTimeoutMs;
  return isSameQuery ? limits.drainRenewMs : limits.drainPollMs;
}
