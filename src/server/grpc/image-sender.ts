import { limits } from '../../base/limits.js';
import { need } from '../../core/model/grant.js';
import type { Image } from '../../storage/store.js';
import type { Running } from '../call/message-stream.js';
import type { StreamingCall } from '../call/streaming-call.js';

/** Streams a snapshot of the member's state in chunks, with backpressure. Subclasses encode the protocol's messages. */
export abstract class ImageSender implements Running {
  private cancelled = false;
  private resume: () => void = () => {};

  constructor(protected readonly call: StreamingCall) {
    call.onDrain(() => this.resume());
  }

  /** Called once the snapshot is open. */
  protected abstract onOpen(): Promise<void>;
  protected abstract chunkMessage(chunk: Uint8Array): Buffer;
  /** Returns the messages to send after the last chunk. */
  protected abstract lastMessages(image: Image): Promise<readonly Buffer[]>;

  start(): this {
    this.call.require(need.snapshot);
    void this.run().catch(this.call.fail);
    return this;
  }

  cancel(): void {
    this.cancelled = true;
    this.resume();
  }

  private async run(): Promise<void> {
    await this.catchUp();
    if (this.cancelled) return;
    const image = await this.call.openImage();
    try {
      await this.onOpen();
      for await (const chunk of image.chunks('file')) {
        if (this.cancelled) return;
        if (!this.call.write(this.chunkMessage(chunk))) await this.room();
      }
      if (this.cancelled) return;
      for (const message of await this.lastMessages(image)) this.call.write(message);
      this.call.end();
    } finally {
      await image.close();
    }
  }

  /**
   * Waits for a read barrier, so that the backup includes all acknowledged writes. Without quorum the backup is taken
   * anyway, because this member may be the only one left.
   */
  private catchUp(): Promise<void> {
    return new Promise((resolve) => {
      const waiting = this.call.readBarrier(this.call.waitAtMost(limits.snapshotBarrierMs), () => resolve());
      this.resume = () => {
        waiting.cancel();
        resolve();
      };
    });
  }

  private room(): Promise<void> {
    return new Promise((resolve) => {
      this.resume = resolve;
      if (this.cancelled) resolve();
    });
  }
}
