/**
 * Backups through etcd's Snapshot RPC. storage/snapshot-file-layout.ts defines the file layout, which passes the integrity
 * check of etcd's clients.
 */

import type { Running } from '../../server/call/message-stream.js';
import type { StreamingCall } from '../../server/call/streaming-call.js';
import { SnapshotStreamer } from '../../server/grpc/snapshot-streamer.js';
import { footerOf, HASH_BYTES } from '../../storage/snapshot-file-layout.js';
import type { Snapshot } from '../../storage/store.js';
import { SnapshotResponse } from '../../wire/proto/gen/etcd.js';
import { etcdClusterVersion as version } from './version.js';

/** Streams a snapshot of this member's state, one chunk at a time as the client reads. */
export function streamEtcdSnapshot(call: StreamingCall): Running {
  return new EtcdSnapshotSender(call).start();
}

class EtcdSnapshotSender extends SnapshotStreamer {
  private diskBytes = 0;
  private sent = 0;

  protected async onOpen(): Promise<void> {
    this.diskBytes = await this.call.replica.diskBytes();
  }

  protected chunkMessage(chunk: Uint8Array): Buffer {
    this.sent += chunk.byteLength;
    // The snapshot's size is unknown until the end, so estimate it from the size on disk. Only the last message may
    // report 0 remaining bytes, because some clients stop there.
    const remaining = Math.max(0, this.diskBytes - this.sent) + HASH_BYTES;
    return SnapshotResponse.encode({ remaining_bytes: remaining, blob: chunk, version });
  }

  protected async lastMessages(snapshot: Snapshot): Promise<readonly Buffer[]> {
    const footer = footerOf(this.sent);
    const sha256 = Buffer.from(await snapshot.hash(footer), 'hex');
    return [
      SnapshotResponse.encode({ remaining_bytes: HASH_BYTES, blob: footer, version }),
      SnapshotResponse.encode({ blob: sha256, version }),
    ];
  }
}
