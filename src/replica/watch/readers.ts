/** Remembers the clients that have read a service but cannot acknowledge a drain, so that drains can wait them out. */

/** How a client keeps its list of instances current. */
export interface RefreshPolicy {
  /** The protocol, as people know it. */
  readonly protocol: string;
  /** The TTL or poll interval that the response states. */
  readonly ttlMs?: number;
  /** The interval at which the protocol's clients poll by default, or `observed` to measure it. */
  readonly pollMs?: number | 'observed';
  /** True for a long poll, which returns as soon as the service changes. */
  readonly waits?: boolean;
}

export interface ReadersState {
  /** Some of the readers, such as "DNS client 10.0.0.5". */
  readonly readers: readonly string[];
  /** How long after a change the responses allowed a reader to keep its list. */
  readonly cachedMs: number;
  /** An estimate of how long after a change all readers have polled again. */
  readonly polledMs: number;
}

interface Reader {
  readonly name: string;
  readonly refresh: RefreshPolicy;
  reads: number;
  lastAt: number;
  /** The longest recent pause between two reads. */
  pauseMs: number;
}

/** The time that a client gets to fetch a new list and start using it. */
export const refreshMarginMs = 1_000;
/** A reader is forgotten after this long. A long poll can be silent for ten minutes, plus jitter. */
const keptMs = 90_000;
const longPollKeptMs = 660_000;
/** Further addresses share one entry for each protocol. */
const readersPerService = 16;
/** Fewer reads are more likely a person than a poller. */
const minPolls = 3;

export class Readers {
  private readonly byService = new Map<string, Map<string, Reader>>();
  private sweptAt = 0;
  private cutOffAt = Number.NEGATIVE_INFINITY;

  /** @param now a monotonic clock in milliseconds */
  constructor(private readonly now: () => number) {}

  /** @param service 'namespace/service', or 'namespace/' for a read of all services */
  note(service: string, address: string, refresh: RefreshPolicy): void {
    const now = this.now();
    if (now - this.sweptAt > keptMs) this.sweep(now);
    const readers = this.byService.get(service) ?? new Map<string, Reader>();
    if (readers.size === 0) this.byService.set(service, readers);
    const keyOf = (name: string) => (refresh.waits ? `${name} waits` : name);
    const own = `${refresh.protocol} client ${address}`;
    const name = readers.size < readersPerService || readers.has(keyOf(own)) ? own : `more ${refresh.protocol} clients`;
    const reader = readers.get(keyOf(name));
    if (!reader || !isRecent(reader, now)) {
      readers.set(keyOf(name), { name, refresh, reads: 1, lastAt: now, pauseMs: 0 });
      return;
    }
    // The decay keeps a burst of reads from hiding the pause between bursts.
    reader.pauseMs = Math.max(now - reader.lastAt, reader.pauseMs * 0.9);
    reader.lastAt = now;
    reader.reads++;
  }

  /** Call this repeatedly while the member serves stale lists. */
  noteCutOff(): void {
    this.cutOffAt = this.now();
  }

  /** Returns true if readers may still use a stale list from this member, however long ago the service changed. */
  mayBeStale({ cachedMs, polledMs }: ReadersState): boolean {
    return this.now() - this.cutOffAt < Math.max(cachedMs, polledMs);
  }

  state(namespace: string, service: string): ReadersState {
    const now = this.now();
    const recent = [`${namespace}/${service}`, `${namespace}/`]
      .flatMap((key) => [...(this.byService.get(key)?.values() ?? [])])
      .filter((reader) => isRecent(reader, now));
    const longest = (timeOf: (reader: Reader) => number) =>
      Math.ceil(Math.max(0, ...recent.map((reader) => timeOf(reader) + refreshMarginMs)));
    return {
      readers: recent.map(({ name }) => name),
      cachedMs: longest(({ refresh }) => refresh.ttlMs ?? 0),
      polledMs: longest(pollIntervalOf),
    };
  }

  private sweep(now: number): void {
    this.sweptAt = now;
    for (const [service, readers] of this.byService) {
      for (const [key, reader] of readers) if (!isRecent(reader, now)) readers.delete(key);
      if (readers.size === 0) this.byService.delete(service);
    }
  }
}

function isRecent({ refresh, lastAt }: Reader, now: number): boolean {
  return now - lastAt < (refresh.waits ? longPollKeptMs : keptMs);
}

function pollIntervalOf({ refresh: { pollMs = 0, waits }, reads, pauseMs }: Reader): number {
  if (pollMs !== 'observed') return pollMs;
  return waits || reads < minPolls ? 0 : pauseMs;
}
