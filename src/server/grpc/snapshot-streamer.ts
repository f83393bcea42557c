import { QuorateError } from '../../base/errors.js';
import { limits } from '../../base/limits.js';
import { need } from '../../core/model/grant.js';
import type { Snapshot } from '../../storage/store.js';
import type { Running } from '../call/message-stream.js';
import type { StreamingCall } from '../call/streaming-call.js';

const maxConfirmMs = 60_000;

/** Streams a snapshot of the member's state in chunks, with backpressure. Subclasses encode the protocol's messages. */
export abstract class SnapshotStreamer implements Running {
  private cancelled = false;
  private resume: () => void = () => {};

  constructor(protected readonly call: StreamingCall) {
    call.onDrain(() => this.resume());
  }

  /** Called once the snapshot is open. */
  protected abstract onOpen(): Promise<void>;
  protected abstract chunkMessage(chunk: Uint8Array): Buffer;
  /** Returns the messages to send after the last chunk. */
  protected abstract lastMessages(snapshot: Snapshot): Promise<readonly Buffer[]>;

  /** @param confirmWithinMs if positive, the call fails unless a quorum confirms in time that this member is up to date */
  start(confirmWithinMs = 0): this {
    this.call.require(need.snapshot);
    void this.run(confirmWithinMs).catch(this.call.fail);
    return this;
  }

  cancel(): void {
    this.cancelled = true;
    this.resume();
  }

  private async run(confirmWithinMs: number): Promise<void> {
    await this.catchUp(confirmWithinMs);
    if (this.cancelled) return;
    const snapshot = await this.call.openSnapshot();
    try {
      await this.onOpen();
      for await (const chunk of snapshot.chunks('file')) {
        if (this.cancelled) return;
        if (!this.call.write(this.chunkMessage(chunk))) await this.untilWritable();
      }
      if (this.cancelled) return;
      for (const message of await this.lastMessages(snapshot)) this.call.write(message);
      this.call.end();
    } finally {
      await snapshot.close();
    }
  }

  /**
   * Waits for a read barrier, so that the backup includes all acknowledged writes. Unless the caller requires that, the
   * backup is taken without a quorum too, because this member may be the only one left.
   */
  private catchUp(confirmWithinMs: number): Promise<void> {
    return new Promise((resolve, reject) => {
      const deadline = this.call.waitAtMost(Math.min(confirmWithinMs, maxConfirmMs) || limits.snapshotBarrierMs);
      const waiting = this.call.readBarrier(deadline, (error) =>
        error && confirmWithinMs ? reject(error) : resolve(),
      );
      this.resume = () => {
        waiting.cancel();
        resolve();
      };
    });
  }

  /** Rejects if the client has stopped reading. */
  private untilWritable(): Promise<void> {
    return new Promise((resolve, reject) => {
      const timer = setTimeout(() => {
        this.call.log.warn({}, 'canceling a backup whose client has stopped reading');
        reject(stalledError());
      }, limits.backupStallMs);
      this.resume = () => {
        clearTimeout(timer);
        resolve();
      };
      if (this.cancelled) this.resume();
    });
  }
}

function stalledError(): QuorateError {
  return new QuorateError(
    'BACKUP_CANCELED',
    `the backup was canceled because the client read almost nothing for ${limits.backupStallMs / 1_000} s; start it again, and write it to a file before any slow processing`,
  );
}
