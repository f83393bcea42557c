/** Tracks how far a Raft snapshot transfer has got. It is sampled on the replica's ticks, so it needs no timer. */
export class TransferProgress {
  bytes = 0;
  private sampled: { readonly bytes: number; readonly at: number } | undefined;

  /** Returns for how long `bytes` has not changed. Call it on every tick. */
  idleMs(now: number): number {
    if (this.sampled?.bytes !== this.bytes) this.sampled = { bytes: this.bytes, at: now };
    return now - this.sampled.at;
  }
}
