import { headerOf } from '../../server/call/header.js';
import type { Running } from '../../server/call/message-stream.js';
import type { StreamingCall } from '../../server/call/streaming-call.js';
import { SnapshotStreamer } from '../../server/grpc/snapshot-streamer.js';
import type { Snapshot } from '../../storage/store.js';
import { type ResponseHeaderIn, type SnapshotRequest, SnapshotResponse } from '../../wire/proto/gen/quorate.js';

/** Streams a snapshot of the member's state in chunks, with backpressure. The last message carries its hash. */
export function streamSnapshot({ confirmWithinMs }: SnapshotRequest, call: StreamingCall): Running {
  return new SnapshotSender(call).start(confirmWithinMs);
}

class SnapshotSender extends SnapshotStreamer {
  private header: ResponseHeaderIn | undefined;

  protected async onOpen(): Promise<void> {
    this.header = headerOf(this.call.replica, this.call.revision);
  }

  protected chunkMessage(chunk: Uint8Array): Buffer {
    return SnapshotResponse.encode({ header: this.header, chunk });
  }

  protected async lastMessages(snapshot: Snapshot): Promise<readonly Buffer[]> {
    return [SnapshotResponse.encode({ header: this.header, sha256: await snapshot.hash() })];
  }
}
