import type { Socket } from 'node:net';
import { onResponseEvicted, requestBuffersFull, watchMemoryFull } from '../../base/quotas/limit-errors.js';
import type { ConnectionMemory } from '../../net/grpc/memory.js';
import type { Budgets } from '../call/budgets.js';

/** Charges a gRPC connection's memory use to the member's budgets. */
export function grpcMemory({ requests, responses, streams, calls }: Budgets, socket: Socket): ConnectionMemory {
  const account = calls.accountOf(socket);
  return {
    reserveInput: (onEvicted) => requests.reserve(onEvicted),
    reserveOutput: (isStream, onEvicted) =>
      (isStream ? streams : responses).reserve(() => {
        onResponseEvicted();
        onEvicted();
      }),
    reserve: (bytes, isStream) => account.tryReserve(bytes, isStream),
    release: (bytes) => account.release(bytes),
    statusOf(full) {
      const { code, message } =
        full === 'input' ? requestBuffersFull(requests.maxBytes) : watchMemoryFull(calls.maxBytes);
      return { code, details: message };
    },
  };
}
