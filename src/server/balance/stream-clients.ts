/** A client that was offered a move and is still here after this long has declined it. */
const moveMs = 10_000;

/** Counts the connections that have an open stream. An idle connection that a client left behind is not load. */
export class StreamClients {
  private readonly streams = new Map<object, number>();
  /** When each connection was offered a move. */
  private readonly offers = new Map<object, number>();

  get size(): number {
    return this.streams.size;
  }

  add(connection: object): void {
    this.streams.set(connection, (this.streams.get(connection) ?? 0) + 1);
  }

  delete(connection: object): void {
    const streams = this.streams.get(connection) ?? 0;
    if (streams > 1) this.streams.set(connection, streams - 1);
    else this.streams.delete(connection);
  }

  noteOffer(connection: object, now: number): void {
    this.offers.set(connection, now);
  }

  /** Returns the number of clients that were offered a move and have not left yet. */
  countLeaving(now: number): number {
    for (const [connection, at] of this.offers)
      if (now - at > moveMs || !this.streams.has(connection)) this.offers.delete(connection);
    return this.offers.size;
  }
}
