/** Limits on the memory that clients can make a member use: the `limits` section of cluster.yml. */
import { limits } from '../limits.js';
import { processMemory } from '../memory/process-memory.js';

const KiB = 1024;

export interface CallerLimits {
  /** Total size of partially received requests, across all connections and protocols. */
  readonly requestBufferBytes: number;
  /**
   * Total size of responses that clients have not read yet. Stream messages have a separate budget of the same size.
   */
  readonly responseBufferBytes: number;
  /**
   * The largest response of etcd's JSON gateway, measured as protobuf. Its JSON form takes many times that on the heap.
   */
  readonly gatewayResponseBytes: number;
  /** Maximum fields and list items in one request. Each becomes an object, however few bytes it takes on the wire. */
  readonly requestElements: number;
  /** Limit on the estimated heap usage of all watches and open requests. */
  readonly watchMemoryBytes: number;
  /** The largest Consul service or node record. */
  readonly consulRecordBytes: number;
  /**
   * The largest ZooKeeper request. Only the member that receives a request checks it, never the state machine, so
   * members with different settings cannot diverge.
   */
  readonly zookeeperRequestBytes: number;
  /** The largest ZooKeeper reply. A connection may have twice as much output that its client has not read. */
  readonly zookeeperReplyBytes: number;
}

/** Limits from the settings. An undefined limit takes its default. */
export type ConfiguredLimits = { readonly [Name in keyof CallerLimits]?: number | undefined };

/** Fills in the defaults. Those of the buffers shrink while the member is short of memory. */
export function callerLimits(configured: ConfiguredLimits = {}): CallerLimits {
  return {
    get requestBufferBytes() {
      return configured.requestBufferBytes ?? processMemory.budget('requestBufferBytes');
    },
    get responseBufferBytes() {
      return configured.responseBufferBytes ?? processMemory.budget('responseBufferBytes');
    },
    gatewayResponseBytes: configured.gatewayResponseBytes ?? processMemory.budget('gatewayResponseBytes'),
    requestElements: configured.requestElements ?? 50_000,
    watchMemoryBytes: configured.watchMemoryBytes ?? processMemory.budget('watchMemoryBytes'),
    consulRecordBytes: configured.consulRecordBytes ?? 128 * KiB,
    zookeeperRequestBytes: configured.zookeeperRequestBytes ?? limits.zookeeperRequestBytes,
    zookeeperReplyBytes: configured.zookeeperReplyBytes ?? limits.zookeeperReplyBytes,
  };
}
