/**
 * A limit on the total bytes buffered for slow peers. When it is exceeded, the buffers that have made no progress
 * for longest are evicted, so stalled transfers cannot lock out healthy ones.
 */

/** A small buffer is not rejected while a large one can be evicted for it. */
export const smallBufferBytes = 64 * 1024;

/** Memory that several reservations may hold at once. It is identified by the object. */
export interface SharedBuffer {
  readonly length: number;
}

/** One buffer's share of a budget. A reservation of size 0 costs nothing and does not need to be released. */
export class Reservation {
  bytes = 0;
  progressAt = 0;
  /**
   * Links of an intrusive list. Most reservations last microseconds, and a Set would keep them alive (see StreamTable).
   */
  older: Reservation | undefined;
  newer: Reservation | undefined;

  constructor(
    private readonly budget: BufferBudget,
    readonly onEvicted: () => void,
  ) {}

  /** Returns false if the reservation grew and the budget is now exceeded. The bytes are counted either way. */
  resize(bytes: number): boolean {
    return this.budget.resize(this, bytes);
  }

  /** Moves this reservation to the end of the eviction order. */
  noteProgress(): void {
    if (this.bytes > 0) this.budget.moveToEnd(this);
  }

  /**
   * Counts a buffer against the budget, only once even if several reservations share it. The holder must drop() the
   * buffer, even after eviction.
   */
  retain(buffer: SharedBuffer): void {
    this.budget.retain(this, buffer);
  }

  drop(buffer: SharedBuffer): void {
    this.budget.drop(buffer);
  }

  release(): void {
    this.resize(0);
  }
}

export interface EvictionPolicy {
  /** How long a buffer is safe from eviction after its last progress. */
  readonly stalledMs: number;
  /** Whether small buffers may also evict buffers that have not stalled. */
  readonly favorsSmall?: boolean;
  /** Above this multiple of the budget, any buffer can be evicted, stalled or not. */
  readonly ceiling?: number;
}

export class BufferBudget {
  private readonly holders = new WeakMap<SharedBuffer, number>();
  bytes = 0;
  private oldest: Reservation | undefined;
  private newest: Reservation | undefined;

  constructor(
    public maxBytes: number,
    private readonly policy: EvictionPolicy,
    private readonly now = () => performance.now(),
  ) {}

  /**
   * Creates an empty reservation for one buffer.
   * @param onEvicted must drop the buffer; its reservation is already released
   */
  reserve(onEvicted: () => void): Reservation {
    return new Reservation(this, onEvicted);
  }

  /** Evicts stalled buffers while the budget is exceeded. Returns true if usage is now within the budget. */
  makeRoom(): boolean {
    return this.evict(undefined);
  }

  /** See Reservation.resize. */
  resize(reservation: Reservation, bytes: number): boolean {
    const before = reservation.bytes;
    if (bytes === before) return true;
    if (before === 0) this.append(reservation);
    else if (bytes === 0) this.unlink(reservation);
    reservation.bytes = bytes;
    this.bytes += bytes - before;
    if (bytes < before) return true;
    return this.evict(reservation, this.policy.favorsSmall && bytes <= smallBufferBytes);
  }

  /** See Reservation.retain. */
  retain(reservation: Reservation, buffer: SharedBuffer): void {
    const holders = this.holders.get(buffer) ?? 0;
    this.holders.set(buffer, holders + 1);
    if (holders > 0) return;
    this.bytes += buffer.length;
    this.evict(reservation);
  }

  drop(buffer: SharedBuffer): void {
    const holders = (this.holders.get(buffer) ?? 0) - 1;
    if (holders > 0) this.holders.set(buffer, holders);
    else if (this.holders.delete(buffer)) this.bytes -= buffer.length;
  }

  isRetained(buffer: SharedBuffer): boolean {
    return this.holders.has(buffer);
  }

  moveToEnd(reservation: Reservation): void {
    this.unlink(reservation);
    this.append(reservation);
  }

  private evict(spared: Reservation | undefined, isUrgent = false): boolean {
    const { stalledMs, ceiling = Number.POSITIVE_INFINITY } = this.policy;
    while (this.bytes > this.maxBytes) {
      const victim = this.oldest === spared ? spared?.newer : this.oldest;
      if (!victim) return false;
      if (!isUrgent && this.bytes / ceiling <= this.maxBytes && this.now() - victim.progressAt < stalledMs)
        return false;
      victim.release();
      victim.onEvicted();
    }
    return true;
  }

  private append(reservation: Reservation): void {
    reservation.progressAt = this.now();
    reservation.older = this.newest;
    if (this.newest) this.newest.newer = reservation;
    else this.oldest = reservation;
    this.newest = reservation;
  }

  private unlink(reservation: Reservation): void {
    const { older, newer } = reservation;
    if (older) older.newer = newer;
    else this.oldest = newer;
    if (newer) newer.older = older;
    else this.newest = older;
    reservation.older = undefined;
    reservation.newer = undefined;
  }
}
