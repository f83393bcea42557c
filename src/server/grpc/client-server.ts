import { limits } from '../../base/limits.js';
import { GrpcServer } from '../../net/grpc/server.js';
import type { Calls } from '../call/calls.js';
import { grpcMemory } from './grpc-memory.js';

/** Detects clients that have vanished without closing their connections. */
const keepaliveTimeMs = 30_000;
const keepaliveTimeoutMs = 10_000;
const slowPeerMs = 300_000;

/** Creates a gRPC server with the limits and memory budgets that apply to clients. */
export function clientGrpcServer(
  calls: Calls,
  messageBytes: number = limits.clientMessageBytes,
  streams: number = limits.streamsPerConnection,
): GrpcServer {
  return new GrpcServer({
    messageBytes,
    memoryOf: (socket) => grpcMemory(calls.budgets, socket),
    windowBytes: limits.clientWindowBytes,
    streams,
    keepaliveTimeMs,
    keepaliveTimeoutMs,
    slowPeerMs,
    onBug: (thrown) => void calls.errorOf(thrown, 'a gRPC call'),
  });
}
