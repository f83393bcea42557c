/** The limits on what callers can make a member hold: the `limits` section of cluster.yml. */
import { getHeapStatistics } from 'node:v8';

const KiB = 1024;
const MiB = 1024 * KiB;

export interface CallerLimits {
  /** Partly received requests, on all connections of all protocols together. */
  readonly requestBufferBytes: number;
  /** Responses that callers have not read yet. The messages of streams have the same limit again. */
  readonly responseBufferBytes: number;
  /** The largest response of etcd's JSON gateway, measured as protobuf. Its JSON form takes many times that on the heap. */
  readonly gatewayResponseBytes: number;
  /** Fields and list items in one request. Each becomes an object, however few bytes it takes on the wire. */
  readonly requestElements: number;
  /** Estimated heap of all watches and open requests together. */
  readonly watchMemoryBytes: number;
  /** The largest Consul service or node record. */
  readonly consulRecordBytes: number;
}

/** Undefined stands for the default. */
export type ConfiguredLimits = { readonly [Name in keyof CallerLimits]?: number | undefined };

/** Fills in the defaults, some of which scale with V8's heap limit. */
export function callerLimits(
  configured: ConfiguredLimits = {},
  heapBytes = getHeapStatistics().heap_size_limit,
): CallerLimits {
  const heapShare = (divisor: number) => Math.floor(heapBytes / divisor / MiB) * MiB;
  return {
    requestBufferBytes: configured.requestBufferBytes ?? Math.min(256 * MiB, heapShare(4)),
    responseBufferBytes: configured.responseBufferBytes ?? heapShare(4),
    gatewayResponseBytes: configured.gatewayResponseBytes ?? Math.min(256 * MiB, heapShare(32)),
    requestElements: configured.requestElements ?? 50_000,
    watchMemoryBytes: configured.watchMemoryBytes ?? heapShare(4),
    consulRecordBytes: configured.consulRecordBytes ?? 128 * KiB,
  };
}
