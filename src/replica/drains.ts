/**
 * Callers that wait until the subscribers of a service act by its state at a revision. All members are asked, again and again, which of their
 * subscribers do; each answers from memory.
 */
import type { QuorateError } from '../base/errors.js';
import type { MemberId, Revision } from '../base/ids.js';
import { limits } from '../base/limits.js';
import { SubscribersQuery as Query, SubscribersState as State } from '../wire/proto/gen/internal.js';
import type { SubscribersMessage, Transport } from './transport/transport.js';
import type { SubscribersKnown, Waiting } from './types.js';
import type { Subscribers, SubscribersQuery, SubscribersState } from './watch/subscribers.js';

/** An answer that takes longer is asked for again. */
const patienceMs = 250;

/** The member, as far as drains are concerned. */
export interface DrainsHost {
  readonly memberId: MemberId;
  readonly members: readonly { readonly id: MemberId }[];
  readonly subscribers: Subscribers;
}

/** The last time that a member got out of reach. It may be back. */
interface Loss {
  readonly since: number;
  /** Its process is gone. */
  readonly refused: boolean;
}

type Done = (error: QuorateError | undefined, known: SubscribersKnown | undefined) => void;

interface Answer {
  readonly state: SubscribersState;
  readonly at: number;
}

interface Pending {
  readonly token: number;
  readonly query: Omit<SubscribersQuery, 'sought'>;
  readonly deadline: number;
  readonly done: Done;
  /** What each other member said last and when, and when it was asked. */
  readonly answers: Map<MemberId, Answer>;
  readonly askedAt: Map<MemberId, number>;
}

export class Drains {
  private readonly pending = new Map<number, Pending>();
  private newest = 0;
  private readonly losses = new Map<MemberId, Loss>();
  /** Who the members were when it was looked last, and who was one before, each with the time until when it counts. */
  private listed: DrainsHost['members'];
  private readonly former = new Map<MemberId, number>();
  private readonly began: number;

  /**
   * @param now milliseconds of a clock that never goes back
   * @param livedBefore this member has been stopped or killed: who was subscribed to it may not have come back to anybody yet
   */
  constructor(
    private readonly host: DrainsHost,
    private readonly transport: Pick<Transport, 'isConnected' | 'send'>,
    private readonly now: () => number,
    livedBefore: boolean,
  ) {
    this.began = now();
    this.listed = host.members;
    if (livedBefore) this.losses.set(host.memberId, { since: this.began, refused: true });
  }

  /** @param deadline then `done` gets what is known; milliseconds of the host's clock */
  add(query: Omit<SubscribersQuery, 'sought'>, deadline: number, done: Done): Waiting {
    const token = ++this.newest;
    const pending: Pending = { token, query, deadline, done, answers: new Map(), askedAt: new Map() };
    this.pending.set(token, pending);
    this.look(pending);
    return { cancel: () => void this.pending.delete(token) };
  }

  onMessage({ from, token, answer, data }: SubscribersMessage): void {
    if (!answer) {
      const { namespace, service, revision, sought } = Query.decode(data);
      const state = this.host.subscribers.state({ namespace, service, revision: revision as Revision, sought });
      this.send(from, token, true, encodeState(state));
      return;
    }
    const pending = this.pending.get(token);
    if (!pending) return;
    pending.answers.set(from, { state: State.decode(data), at: this.now() });
    this.settle(pending);
  }

  onConnected(peer: MemberId): void {
    const loss = this.losses.get(peer);
    if (loss) this.losses.set(peer, { ...loss, refused: false });
  }

  onDisconnected(peer: MemberId, refused: boolean): void {
    const now = this.now();
    this.losses.set(peer, { since: now, refused });
    if (refused && this.former.has(peer)) this.former.set(peer, now + limits.subscriberReturnMs);
    // What it said is void: its clients go elsewhere now.
    for (const { answers, askedAt } of this.pending.values()) {
      answers.delete(peer);
      askedAt.delete(peer);
    }
  }

  tick(): void {
    this.noteMembers();
    for (const pending of this.pending.values()) this.look(pending);
  }

  failAll(error: QuorateError): void {
    for (const { token, done } of [...this.pending.values()]) {
      this.pending.delete(token);
      done(error, undefined);
    }
  }

  /** Asks whoever is due to be asked. */
  private look(pending: Pending): void {
    const now = this.now();
    const sought = vanishedIn(this.states(pending));
    for (const peer of this.peers) {
      const askedAt = pending.askedAt.get(peer);
      const pause = askedAt !== undefined && !pending.answers.has(peer) ? patienceMs : limits.drainPollMs;
      if (askedAt !== undefined && now - askedAt < pause) continue;
      pending.askedAt.set(peer, now);
      this.send(peer, pending.token, false, Query.encode({ ...pending.query, sought }));
    }
    this.settle(pending);
  }

  /** Who leaves the cluster leaves its clients to the others when it hears of that; until then it serves on, where nobody can tell it for long. */
  private noteMembers(): void {
    const { members } = this.host;
    if (members === this.listed) return;
    const now = this.now();
    for (const { id } of this.listed) {
      if (members.some((member) => member.id === id)) continue;
      this.former.set(id, now + (this.losses.get(id)?.refused ? limits.subscriberReturnMs : limits.memberAwayMs));
    }
    for (const { id } of members) this.former.delete(id);
    this.listed = members;
  }

  private settle(pending: Pending): void {
    this.noteMembers();
    // One reading of the clock: with two, a member could be reported as silent and yet not be waited for.
    const now = this.now();
    const members = this.membersAt(now);
    const known = this.known(pending, members, now);
    const complete =
      known.acknowledged === known.subscribers && !members.some((id) => this.isAwaited(id, pending, now));
    if (!complete && now < pending.deadline) return;
    this.pending.delete(pending.token);
    pending.done(undefined, known);
  }

  private known(pending: Pending, members: readonly MemberId[], now: number): SubscribersKnown {
    const states = this.states(pending);
    const found = new Set(states.flatMap((state) => state.found));
    const vanished = vanishedIn(states).filter((name) => !found.has(name));
    let subscribers = vanished.length;
    let acknowledged = 0;
    for (const state of states) {
      subscribers += state.subscribers + state.unnamed;
      acknowledged += state.acknowledged;
    }
    const missing = [...states.flatMap((state) => state.missing), ...vanished].slice(0, limits.subscribersNamed);
    const silent = members.filter((id) => !this.hasAnswered(id, pending, now) || this.isLost(id, now));
    return { subscribers, acknowledged, missing, silent };
  }

  /** What this member knows, and what the others said last. */
  private states({ query, answers }: Pending): SubscribersState[] {
    const others = this.peers.flatMap((peer) => answers.get(peer)?.state ?? []);
    return [this.host.subscribers.state({ ...query, sought: vanishedIn(others) }), ...others];
  }

  /** A member that has been unreachable for long is not waited for: its clients have moved to other members. */
  private isAwaited(id: MemberId, pending: Pending, now: number): boolean {
    if (this.isLost(id, now)) return true;
    if (this.hasAnswered(id, pending, now)) return false;
    if (this.transport.isConnected(id)) return true;
    const { since, refused } = this.losses.get(id) ?? { since: this.began, refused: false };
    return !refused && now - since < limits.memberAwayMs;
  }

  /** What its subscribers do nobody knows until they have had the time to come back to somebody, even if it is back itself: it has forgotten them. */
  private isLost(id: MemberId, now: number): boolean {
    if (this.former.has(id)) return true;
    const loss = this.losses.get(id);
    return loss !== undefined && now - loss.since < limits.subscriberReturnMs;
  }

  /** What it said a while ago does not count: a subscriber may have moved to it since, and be forgotten where it was. */
  private hasAnswered(id: MemberId, { answers }: Pending, now: number): boolean {
    if (id === this.host.memberId) return true;
    const answer = answers.get(id);
    return answer !== undefined && now - answer.at < limits.drainAnswerMs;
  }

  /** Also those that are none any more, as long as their clients may not have come to another one. */
  private membersAt(now: number): MemberId[] {
    const present = this.host.members.map(({ id }) => id);
    if (this.former.size === 0) return present;
    for (const [id, until] of this.former) if (now >= until) this.former.delete(id);
    return [...present, ...this.former.keys()];
  }

  private get peers(): MemberId[] {
    return this.membersAt(this.now()).filter((id) => id !== this.host.memberId);
  }

  private send(to: MemberId, token: number, answer: boolean, data: Uint8Array): void {
    this.transport.send({ kind: 'subscribers', from: this.host.memberId, to, token, answer, data });
  }
}

function vanishedIn(states: readonly SubscribersState[]): string[] {
  return [...new Set(states.flatMap((state) => state.vanished))];
}

function encodeState({ missing, vanished, found, ...numbers }: SubscribersState): Uint8Array {
  return State.encode({ ...numbers, missing: [...missing], vanished: [...vanished], found: [...found] });
}
