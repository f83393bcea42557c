/**
 * Shares work out among the members. Each piece is done by one of those that are alive, found by hashing, and only while that one hears from a leader; when it
 * goes, another takes over.
 */
import { parseAddress } from '../../../base/address.js';
import type { Boundary } from '../../../base/faults.js';
import { fnv1a } from '../../../base/hash.js';
import type { MemberId } from '../../../base/ids.js';
import { since } from '../../../base/levels.js';
import type { Replica } from '../../../replica/types.js';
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

/** Work that the same members share. */
export interface Pool {
  /** Work that fails to begin is begun again with backoff. */
  readonly boundary: Boundary;
  /** Whether another member takes part. Default: all do. */
  readonly isEligible?: (member: MemberId) => boolean;
}

interface Owner {
  readonly id: MemberId;
  /** Undefined while some members may not know about preferred hosts. */
  readonly host: string | undefined;
}

interface Piece {
  readonly name: string;
  readonly hash: number;
  readonly work: Work;
  readonly pool: Pool;
  readonly preferredHost: string | undefined;
  isOwn: boolean;
}

export interface SharesOptions {
  readonly replica: Pick<Replica, 'memberId' | 'members' | 'status' | 'machine'>;
  /** Whether this member can reach another one. */
  readonly isConnected: (member: MemberId) => boolean;
  readonly clock: Clock;
  readonly boundary: Boundary;
}

export class Shares {
  private readonly pieces = new Map<string, Piece>();
  /** The live voters; empty while this member takes no part. */
  private voters: readonly Owner[] = [];
  /** The members that share the work of each pool that has any. */
  private readonly pools = new Map<Pool, { owners: readonly Owner[]; pieces: number }>();
  private ledAt = Number.NEGATIVE_INFINITY;
  private sweep: Iterator<Piece> | undefined;
  private stopTimer: (() => void) | undefined;
  private stopped = false;

  constructor(private readonly options: SharesOptions) {}

  /** The pieces of a pool, and how many of them this member does. */
  count(pool: Pool): { readonly all: number; readonly own: number } {
    const pieces = [...this.pieces.values()].filter((piece) => piece.pool === pool);
    return { all: pieces.length, own: pieces.filter(({ isOwn }) => isOwn).length };
  }

  /**
   * @param name the same on all members, and in all versions
   * @param preferredHost if live members are on this host, one of them does the work
   */
  add(name: string, work: Work, pool: Pool, preferredHost?: string): void {
    const piece = { name, hash: fnv1a(name), work, pool, preferredHost, isOwn: false };
    const shared = this.pools.get(pool) ?? { owners: this.ownersOf(pool), pieces: 0 };
    shared.pieces++;
    this.pools.set(pool, shared);
    this.pieces.set(name, piece);
    if (!this.stopTimer) this.lookAround();
    this.settle(piece);
  }

  /** Ends the work if it is done here. */
  delete(name: string): void {
    const piece = this.pieces.get(name);
    if (!piece) return;
    this.pieces.delete(name);
    const shared = this.pools.get(piece.pool);
    if (shared && --shared.pieces === 0) this.pools.delete(piece.pool);
    if (piece.isOwn) this.end(piece);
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
    this.voters = this.alive();
    let hasChanged = false;
    for (const [pool, shared] of this.pools) {
      const owners = this.ownersOf(pool);
      hasChanged ||= JSON.stringify(owners) !== JSON.stringify(shared.owners);
      shared.owners = owners;
    }
    if (!hasChanged) return;
    const sweeping = this.sweep !== undefined;
    this.sweep = this.pieces.values();
    if (!sweeping) this.sweepOn();
  }

  private ownersOf({ isEligible }: Pool): readonly Owner[] {
    return this.voters.filter(({ id }) => id === this.options.replica.memberId || (isEligible?.(id) ?? true));
  }

  /** Voters that this member believes alive, itself among them; none while it cannot tell the cluster anything. */
  private alive(): readonly Owner[] {
    const { replica, isConnected, clock } = this.options;
    const { leader, recovering } = replica.status();
    const now = clock.now();
    if (leader === undefined) return now - this.ledAt < leaderlessMs ? this.voters : [];
    this.ledAt = now;
    if (recovering) return [];
    const alive = replica.members.filter(({ id, learner }) => !learner && (id === replica.memberId || isConnected(id)));
    if (!alive.some(({ id }) => id === replica.memberId)) return [];
    const knowsHosts = replica.machine.level >= since.checkOptions;
    return alive.map(({ id, clientAddress }) => ({
      id,
      host: knowsHosts ? parseAddress(clientAddress)?.host : undefined,
    }));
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
    const { hash, pool, preferredHost } = piece;
    const owners = this.pools.get(pool)?.owners ?? [];
    const preferred = preferredHost === undefined ? [] : owners.filter(({ host }) => host === preferredHost);
    const candidates = (preferred.length > 0 ? preferred : owners).map(({ id }) => id);
    const isOwn = ownerOf(hash, candidates) === this.options.replica.memberId;
    if (isOwn === piece.isOwn) return;
    piece.isOwn = isOwn;
    if (isOwn) this.begin(piece);
    else this.end(piece);
  }

  private begin({ name, work, pool }: Piece): void {
    pool.boundary.retry(name, () => {
      try {
        work.begin();
      } catch (error) {
        work.end();
        throw error;
      }
    });
  }

  private end({ name, work, pool }: Piece): void {
    pool.boundary.clear(name);
    pool.boundary.guard(name, () => work.end());
  }
}
