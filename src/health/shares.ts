/**
 * Shares work out among the members. Each piece is done by one of those that are alive, found by hashing, and only while that one hears from a leader; when it
 * goes, another takes over.
 */
import type { Boundary } from '../base/faults.js';
import { fnv1a } from '../base/hash.js';
import type { MemberId } from '../base/ids.js';
import type { Replica } from '../replica/types.js';
import type { Clock } from './clock.js';
import { ownerOf } from './ownership.js';

/** How often a member looks which others are alive, while there is work. */
const lookAroundMs = 250;
/** Without a leader for longer, a member takes no part; through an election it goes on, or the counting would begin anew with every one. */
const leaderlessMs = 3_000;
/** Pieces whose owner is found anew in one turn of the event loop. */
const sweepPerTurn = 500;

/** It may begin and end any number of times. */
export interface Work {
  begin(): void;
  end(): void;
}

interface Piece {
  readonly name: string;
  readonly hash: number;
  readonly work: Work;
  isOwn: boolean;
}

export interface SharesOptions {
  readonly replica: Pick<Replica, 'memberId' | 'members' | 'status'>;
  /** Whether this member can reach another one. */
  readonly isConnected: (member: MemberId) => boolean;
  readonly clock: Clock;
  /** Work that fails to begin is begun again with backoff. */
  readonly boundary: Boundary;
}

export class Shares {
  private readonly pieces = new Map<string, Piece>();
  /** Those that share the work; empty while this member takes no part. */
  private owners: readonly MemberId[] = [];
  private ledAt = Number.NEGATIVE_INFINITY;
  private sweep: Iterator<Piece> | undefined;
  private stopTimer: (() => void) | undefined;
  private stopped = false;

  constructor(private readonly options: SharesOptions) {}

  get size(): number {
    return this.pieces.size;
  }

  /** Pieces that this member does. */
  get own(): number {
    let own = 0;
    for (const { isOwn } of this.pieces.values()) if (isOwn) own++;
    return own;
  }

  /** @param name the same on all members */
  add(name: string, work: Work): void {
    const piece = { name, hash: fnv1a(name), work, isOwn: false };
    this.pieces.set(name, piece);
    if (!this.stopTimer) this.lookAround();
    this.settle(piece);
  }

  /** Ends the work if it is done here. */
  delete(name: string): void {
    const piece = this.pieces.get(name);
    this.pieces.delete(name);
    if (piece?.isOwn) this.end(piece);
  }

  /** Ends all work: the others take over when they see that this member is gone. */
  stop(): void {
    this.stopped = true;
    this.stopTimer?.();
    for (const name of [...this.pieces.keys()]) this.delete(name);
    this.options.boundary.clearAll();
  }

  /** Finds out who shares the work; ends by itself when there is none. */
  private readonly lookAround = (): void => {
    this.stopTimer = undefined;
    if (this.pieces.size === 0 || this.stopped) return;
    this.stopTimer = this.options.clock.after(lookAroundMs, this.lookAround);
    void this.options.boundary.round('assigning checks to members', () => this.updateOwners());
  };

  private updateOwners(): void {
    const owners = this.alive();
    if (owners.length === this.owners.length && owners.every((id, i) => id === this.owners[i])) return;
    this.owners = owners;
    const sweeping = this.sweep !== undefined;
    this.sweep = this.pieces.values();
    if (!sweeping) this.sweepOn();
  }

  /** Voters that this member believes alive, itself among them; none while it cannot tell the cluster anything. */
  private alive(): readonly MemberId[] {
    const { replica, isConnected, clock } = this.options;
    const { leader, recovering } = replica.status();
    const now = clock.now();
    if (leader === undefined) return now - this.ledAt < leaderlessMs ? this.owners : [];
    this.ledAt = now;
    if (recovering) return [];
    const alive = replica.members.filter(({ id, learner }) => !learner && (id === replica.memberId || isConnected(id)));
    return alive.some(({ id }) => id === replica.memberId) ? alive.map(({ id }) => id) : [];
  }

  private readonly sweepOn = (): void => {
    if (this.stopped) return;
    for (let i = 0; i < sweepPerTurn; i++) {
      const next = this.sweep?.next();
      if (!next || next.done) {
        this.sweep = undefined;
        return;
      }
      this.settle(next.value);
    }
    this.options.clock.after(0, this.sweepOn);
  };

  /** Begins or ends a piece of work, as is due. */
  private settle(piece: Piece): void {
    const isOwn = ownerOf(piece.hash, this.owners) === this.options.replica.memberId;
    if (isOwn === piece.isOwn) return;
    piece.isOwn = isOwn;
    if (isOwn) this.begin(piece);
    else this.end(piece);
  }

  private begin({ name, work }: Piece): void {
    this.options.boundary.retry(name, () => {
      try {
        work.begin();
      } catch (error) {
        work.end();
        throw error;
      }
    });
  }

  private end({ name, work }: Piece): void {
    this.options.boundary.clear(name);
    this.options.boundary.guard(name, () => work.end());
  }
}
