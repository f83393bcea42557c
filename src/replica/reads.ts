/**
 * Reads that wait for this member's applied state: linearizable reads, and reads at a minimum revision. Linearizable
 * reads are batched, so all that arrive after one read index request share the next (Raft dissertation §6.4).
 */
import { QuorateError } from '../base/errors.js';
import type { Index, Revision } from '../base/ids.js';
import { limits } from '../base/limits.js';
import type { RequestHandle } from './types.js';

export type ReadCallback = (error: QuorateError | undefined) => void;

/** The shared count of waiting reads. */
interface Count {
  waiting: number;
}

class Reader implements RequestHandle {
  constructor(
    private readonly count: Count,
    readonly deadline: number,
    public done: ReadCallback | undefined,
  ) {
    count.waiting++;
  }
  cancel(): void {
    if (this.done !== undefined) this.count.waiting--;
    this.done = undefined;
  }
  finish(error: QuorateError | undefined): void {
    const { done } = this;
    this.cancel();
    done?.(error);
  }
}

/**
 * The number of read index tokens per process incarnation number. Each incarnation gets its own range, so that a late
 * response to a previous process cannot match a current read. Incarnation numbers are at least a millisecond apart.
 */
const roundsPerIncarnation = 1_024;

export class Reads {
  private arriving: Reader[] = [];
  private readonly inFlight: { readonly token: number; readers: Reader[] }[] = [];
  private sentAt = 0;
  /** Batches of linearizable reads whose read index the leader has confirmed, but this member has not applied yet. */
  private confirmed: { index: Index; readers: Reader[] }[] = [];
  private forRevision: { revision: Revision; reader: Reader }[] = [];
  /** Confirmed reads that wait at the level gate (level-gate.ts). */
  private held: Reader[] = [];
  private readonly count: Count = { waiting: 0 };
  /** Number of reads rejected by load shedding. */
  shedCalls = 0;

  /** @param nextToken the first read index token. It must be above any token that a previous process used. */
  constructor(
    private nextToken = 1,
    private readonly bound: number = limits.pendingReads,
  ) {}

  /** Creates the read tracker for one incarnation of a member. */
  static forIncarnation(incarnation: number): Reads {
    return new Reads(incarnation * roundsPerIncarnation);
  }

  /** Number of waiting reads. */
  get waiting(): number {
    return this.count.waiting;
  }

  /** Adds a linearizable read. It fails immediately with OVERLOADED if too many reads are waiting. */
  add(deadline: number, done: ReadCallback): RequestHandle {
    const reader = new Reader(this.count, deadline, done);
    if (this.rejectIfFull(reader)) return reader;
    this.arriving.push(reader);
    return reader;
  }

  /** @param applied this member's current revision */
  addForRevision(revision: Revision, deadline: number, done: ReadCallback, applied = 0): RequestHandle {
    const reader = new Reader(this.count, deadline, done);
    // Any client can ask for a revision that never comes, so such reads must leave room for the others.
    const isFull = revision > applied && this.forRevision.length >= this.bound / 2;
    if (!this.rejectIfFull(reader, isFull)) this.forRevision.push({ revision, reader });
    return reader;
  }

  /** Keeps a read waiting until release() is called. */
  hold(deadline: number, done: ReadCallback): RequestHandle {
    const reader = new Reader(this.count, deadline, done);
    this.held.push(reader);
    return reader;
  }

  release(error: QuorateError | undefined): void {
    if (this.held.length > 0) for (const reader of this.held.splice(0)) reader.finish(error);
  }

  private rejectIfFull(reader: Reader, isFull = false): boolean {
    if (!isFull && this.count.waiting <= this.bound) return false;
    this.shedCalls++;
    reader.finish(tooMany);
    return true;
  }

  /** Returns the token for the next read index request, or undefined if no read needs one or it must wait. */
  nextRound(now: number): number | undefined {
    const maxRounds = now - this.sentAt >= limits.readRoundGapMs ? limits.readRoundsInFlight : 1;
    if (this.arriving.length === 0 || this.inFlight.length >= maxRounds) return undefined;
    const token = this.newToken();
    this.inFlight.push({ token, readers: this.arriving });
    this.arriving = [];
    this.sentAt = now;
    return token;
  }

  newToken(): number {
    return this.nextToken++;
  }

  /** Handles the result of a read index request. If it failed, its reads are retried with the next request. */
  onReadState(token: number, at: Index, failed: boolean, applied: Index): void {
    const round = this.inFlight.find((each) => each.token === token);
    if (!round) return;
    this.inFlight.splice(this.inFlight.indexOf(round), 1);
    if (failed) this.arriving = round.readers.concat(this.arriving);
    else if (at <= applied) finishAll(round.readers);
    else this.confirmed.push({ index: at, readers: round.readers });
  }

  /** Completes the reads that the applied index and revision now satisfy. */
  onApplied(applied: Index, revision: Revision): void {
    if (this.confirmed.length > 0) {
      const ready = this.confirmed.filter((round) => round.index <= applied);
      if (ready.length > 0) {
        this.confirmed = this.confirmed.filter((round) => round.index > applied);
        for (const round of ready) finishAll(round.readers);
      }
    }
    if (this.forRevision.length > 0) {
      const ready = this.forRevision.filter((waiting) => waiting.revision <= revision);
      if (ready.length > 0) {
        this.forRevision = this.forRevision.filter((waiting) => waiting.revision > revision);
        for (const { reader } of ready) reader.finish(undefined);
      }
    }
  }

  expire(now: number): void {
    this.arriving = expired(this.arriving, now);
    this.held = expired(this.held, now);
    for (const round of this.inFlight) round.readers = expired(round.readers, now);
    if (this.confirmed.length > 0) {
      for (const round of this.confirmed) for (const reader of round.readers) expireOne(reader, now);
      this.confirmed = this.confirmed.filter(({ readers }) => readers.some(({ done }) => done !== undefined));
    }
    if (this.forRevision.length > 0) {
      for (const { revision, reader } of this.forRevision)
        expireOne(reader, now, `this member did not reach revision ${revision} before the deadline`);
      this.forRevision = this.forRevision.filter(({ reader }) => reader.done !== undefined);
    }
  }

  failAll(error: QuorateError): void {
    const readers = [...this.arriving, ...this.held.splice(0)];
    for (const round of [...this.inFlight.splice(0), ...this.confirmed]) readers.push(...round.readers);
    for (const { reader } of this.forRevision) readers.push(reader);
    this.arriving = [];
    this.confirmed = [];
    this.forRevision = [];
    for (const reader of readers) reader.finish(error);
  }
}

const tooMany = new QuorateError('OVERLOADED', 'this member has too many reads waiting; try again later', {
  retryAfterMs: '500',
});

function finishAll(readers: readonly Reader[]): void {
  for (const reader of readers) reader.finish(undefined);
}

function expireOne(
  reader: Reader,
  now: number,
  reason = 'the read was not confirmed by a quorum before the deadline',
): void {
  if (reader.done !== undefined && reader.deadline <= now) reader.finish(new QuorateError('NO_QUORUM', reason));
}

function expired(readers: Reader[], now: number): Reader[] {
  if (readers.length === 0) return readers;
  for (const reader of readers) expireOne(reader, now);
  return readers.filter((reader) => reader.done !== undefined);
}
