/**
 * Tracks the consumers that poll for documents instead of keeping a watch open, in any protocol. Every poll carries the
 * consumer's whole state, so it can go to any member, and a member keeps its latest poll only in memory.
 */

import { hash } from 'node:crypto';
import { FairTable } from '../../../base/collections/fair-table.js';
import { limits } from '../../../base/limits.js';
import type { Log } from '../../../base/log.js';
import { processMemory } from '../../../base/memory/process-memory.js';
import { ThrottledLog } from '../../../base/throttled-log.js';
import type { StateMachine } from '../../../core/machine/state-machine.js';
import { type Consumer, type ConsumerInstance, consumerName } from '../../../core/model/consumer.js';
import { isAbandonedRevision } from '../../../core/model/era.js';
import type { Release } from '../../../core/model/releases/release.js';
import { FormerReaders, servicesOf } from '../../../replica/watch/former-readers.js';
import { concerns, type DocumentReadScope } from '../../releases/served-version.js';

/** What a consumer has received: one version of a single document, or all its documents as of a revision. */
export type Cursor = { readonly version: number } | { readonly revision: number };

export interface Rejection {
  readonly reason: string;
  /** The version that the consumer uses instead of the rejected one, or 0 if it has none or did not report it. */
  readonly version: number;
}

export interface PollRequest extends DocumentReadScope {
  readonly consumer: Consumer;
  /** Identifies the selected documents within the namespace. A consumer is listed once for each selection. */
  readonly selection: string;
  /** What the consumer has processed, or undefined if it has nothing yet. */
  readonly cursor: Cursor | undefined;
  /** Set if the consumer rejected the version at its cursor. */
  readonly rejection?: Rejection | undefined;
  /** How long the consumer stays listed after the poll ends. */
  readonly ttlMs: number;
  /** True if this is the consumer's last poll. */
  readonly isLeaving?: boolean;
  /** True if only a process that has just started sends such a poll. */
  readonly isFirst?: boolean;
  /** True if the protocol can neither reject a version nor announce a shutdown. */
  readonly isPassive?: true;
  /** Looks up the service instances whose health counts as the consumer's in canary analysis. */
  readonly instances?: () => readonly ConsumerInstance[];
}

/** The part of a request that polls need. */
export interface PollCall {
  readonly caller: { readonly userName: string | undefined; readonly origin: { readonly address: string } };
  onEnd: ((isAbandoned: boolean) => void) | undefined;
}

/** A polling consumer of one set of documents, as of its latest poll on this member. */
export class Poller {
  readonly sinceMs = Date.now();
  /** What the consumer has applied or rejected. */
  processed: Cursor | undefined;
  /** What the consumer was last sent, or claims to have. */
  received: Cursor | undefined;
  /** True if the consumer hung up during its latest poll, as a killed process does. */
  hasHungUp = false;
  openPolls = 0;
  startedAtMs = 0;
  endedAtMs = 0;
  address = '';
  private restarts: readonly { readonly revision: number; readonly atMs: number }[] = [];

  /** @param id identifies the poller, and is the same on every member */
  constructor(
    readonly id: string,
    public request: PollRequest,
  ) {}

  /**
   * Records a response.
   * @param isApplied true if the consumer will not confirm it with another poll
   */
  deliver(cursor: Cursor, isApplied = false): void {
    this.received = cursor;
    if (isApplied) this.processed = cursor;
  }

  /** Workers that share a name start together, so starts within a second count once. */
  onRestart(revision: number, atMs: number): void {
    if (this.restarts.some((each) => atMs - each.atMs < 1_000)) return;
    this.restarts = [...this.restarts, { revision, atMs }].slice(-limits.crashLoopRestarts);
  }

  restartsSince(revision: number, nowMs: number): number {
    return this.restarts.filter((each) => each.revision >= revision && nowMs - each.atMs < limits.crashLoopMs).length;
  }

  idleMs(nowMs: number): number {
    return this.openPolls > 0 ? 0 : nowMs - this.endedAtMs;
  }

  isListed(nowMs: number): boolean {
    const { isLeaving, ttlMs } = this.request;
    return !isLeaving && this.idleMs(nowMs) < (this.hasHungUp ? Math.min(ttlMs, limits.consumerGoneMs) : ttlMs);
  }
}

/** Estimated heap usage of a poller, with the longest rejection reason but without its identity and selection. */
const pollerBytes = 1_536;
const sweepIntervalMs = 1_000;

export class Pollers implements Iterable<Poller> {
  /**
   * Pollers by ID. Pollers that have left or expired stay for a while, because their last poll supersedes older polls
   * on other members.
   */
  private readonly byId = new FairTable<Poller>(
    () => processMemory.budget('pollerBytes'),
    (owner) => this.onFull(owner),
  );
  readonly formerReaders = new FormerReaders(() => this.now());
  private readonly log: ThrottledLog;
  private sweptAtMs = Number.NEGATIVE_INFINITY;
  private isFull = false;

  /** @param now a monotonic clock in milliseconds */
  constructor(
    readonly host: { readonly machine: StateMachine },
    readonly now: () => number,
    log: Log,
  ) {
    this.log = new ThrottledLog(log);
  }

  /**
   * Lists the consumer until `ttlMs` after the call ends. Check the caller's permissions first. Returns undefined if
   * the caller's share of the table is full. Serve the consumer regardless.
   */
  track(call: PollCall, request: PollRequest): Poller | undefined {
    const { namespace, selection, consumer } = request;
    const cursor = this.knownCursor(request.cursor);
    const { userName, origin } = call.caller;
    // The user is part of the ID, so that one user cannot overwrite the reports of another.
    const name = JSON.stringify([userName, consumerName(consumer), namespace, selection]);
    const id = `poll:${hash('sha256', name).slice(0, 24)}`;
    const bytes = pollerBytes + 2 * (name.length + Buffer.byteLength(JSON.stringify(consumer)));
    this.sweep();
    const poller = this.byId.get(id) ?? new Poller(id, request);
    const owner = userName === undefined ? `host ${origin.address}` : `user ${userName}`;
    if (!this.byId.set(id, poller, owner, bytes)) return undefined;
    if (request.isFirst && poller.received && poller.openPolls === 0 && !poller.request.isLeaving)
      poller.onRestart(this.host.machine.revision, this.now());
    poller.request = request;
    poller.address = origin.address;
    poller.processed = cursor;
    poller.received = cursor;
    poller.hasHungUp = false;
    poller.startedAtMs = this.now();
    poller.openPolls++;
    // One request can poll several namespaces.
    const { onEnd } = call;
    call.onEnd = (isAbandoned) => {
      onEnd?.(isAbandoned);
      poller.openPolls--;
      poller.endedAtMs = this.now();
      if (poller.request === request) poller.hasHungUp = isAbandoned && poller.openPolls === 0;
    };
    return poller;
  }

  [Symbol.iterator](): Iterator<Poller> {
    this.sweep();
    return this.byId.values();
  }

  /** A revision that a restore has discarded says nothing about the documents that the consumer has. */
  private knownCursor(cursor: Cursor | undefined): Cursor | undefined {
    return cursor && 'revision' in cursor && isAbandonedRevision(this.host.machine.era, cursor.revision)
      ? undefined
      : cursor;
  }

  private onFull(owner: string): void {
    this.isFull = true;
    this.log.warn(
      'full',
      { owner },
      `${owner} has more polling consumers than this member can list; the rest are served, but releases and adoption counts leave them out. Give each consumer a stable name`,
    );
  }

  /**
   * Removes pollers that have left or expired and are no longer needed. If the member has run out of room, it removes
   * all that have left or expired.
   */
  private sweep(): void {
    const nowMs = this.now();
    if (nowMs - this.sweptAtMs < sweepIntervalMs) return;
    this.sweptAtMs = nowMs;
    const releases = this.host.machine.releases.open();
    for (const poller of this.byId.values()) {
      if (poller.openPolls > 0 || poller.isListed(nowMs)) continue;
      if (!this.isFull && stillMatters(poller, releases, nowMs)) continue;
      this.byId.delete(poller.id);
      const { consumer, namespace, selection, selects } = poller.request;
      for (const service of servicesOf(consumer)) this.formerReaders.add({ service, namespace, selection, selects });
    }
    this.isFull = false;
  }
}

/** Canary analysis must learn about a consumer that stops polling during a release, which may have crashed it. */
function stillMatters(poller: Poller, releases: readonly Release[], nowMs: number): boolean {
  const { request } = poller;
  const idleMs = poller.idleMs(nowMs);
  if (idleMs < 2 * request.ttlMs) return true;
  return idleMs < limits.endedWatchMs && releases.some((release) => concerns(release, request));
}

/**
 * Builds a rejection from any text by normalizing and truncating it. Failing on a multi-line exception message would
 * lose the rejection and keep a bad release running.
 */
export function rejectionOf(text: string, version: number): Rejection {
  const words = text.replace(/[\s\p{Cc}]+/gu, ' ').trim();
  // Copy the text, because a slice would keep the whole request alive.
  const reason = Buffer.from(words.slice(0, limits.labelLength)).toString();
  return { reason: reason || 'no reason given', version };
}
