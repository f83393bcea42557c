/**
 * Lets a handler be an async function. The promises here never settle once the call has ended (the client left, the
 * deadline passed, the member is stopping), so a handler stops at the next one that it awaits, and cannot write for a
 * call that is over.
 */
import type { Steps } from '../../base/async/steps.js';
import type { Command } from '../../core/machine/commands/all.js';
import type { Outcome } from '../../core/machine/types.js';
import { type Call, staleRead } from './call.js';

/**
 * Keeps the call open while the handler runs, and fails it if the handler rejects. Check permissions before calling
 * this: a lagging member catches up and retries a denied call only if the denial was thrown synchronously.
 */
export function runAsync<Res>(call: Call<Res>, handler: () => Promise<void>): void {
  call.wait({ cancel() {} });
  handler().catch((thrown: unknown) => call.fail(thrown));
}

/** Resolves when reads are linearizable. The caller's permissions are checked again. */
export function readBarrier<Res>(call: Call<Res>): Promise<void> {
  return new Promise((resolve) => call.over || call.readAt(undefined, () => resolve()));
}

/** Resolves when this member may serve a stale read, which needs no quorum unless the member is behind. */
export function waitUntilReadable<Res>(call: Call<Res>): Promise<void> {
  return new Promise((resolve) => call.over || call.readAt(staleRead, () => resolve()));
}

/** Resolves to the result of long work, which shares the event loop (see Call.inSteps). */
export function inSteps<Res, T>(call: Call<Res>, steps: Steps<T>): Promise<T> {
  return new Promise((resolve) => call.over || call.inSteps(steps, resolve));
}

/**
 * Replicates a command and resolves to its outcome (see Call.execute). The command is queued before this returns, unless
 * it must wait for its feature level.
 */
export function execute<Res>(call: Call<Res>, command: Command, requestId: string): Promise<Outcome> {
  return new Promise((resolve) => call.over || call.execute(command, requestId, resolve));
}
