/** Drains an instance. */
import { pause } from '../../base/async/timers.js';
import { limits } from '../../base/limits.js';
import { type DrainResponse, registryService } from '../../wire/proto/gen/quorate.js';
import { milliseconds } from '../checks.js';
import type { Connection } from '../connection/connection.js';
import { afterProgress } from '../errors.js';
import type { CallOptions } from '../options.js';
import { throwIfAborted } from '../waiters.js';
import type { InstanceRef } from './instance.js';

/** Options for draining an instance. */
export interface DrainOptions extends CallOptions {
  /**
   * The longest wait, in milliseconds, up to 600,000. By default, subscribers get 30,000, and the drain then lasts for as
   * long as the service's minimum drain time and its consumers' caches require, unless `timeoutMs` is set.
   * Without `timeoutMs`, the drain fails after the client's timeout if no member has confirmed the change to DRAINING.
   */
  readonly waitMs?: number | undefined;
  /** The reason for the drain, at most 256 characters. */
  readonly reason?: string | undefined;
  /**
   * The operator's name. If set, the drain is a status override: the instance stays DRAINING until an operator sets it
   * UP.
   */
  readonly operator?: string | undefined;
  /** The owner's lease. Fails with LEASE_MISMATCH unless the instance is still attached to it. */
  readonly lease?: string | undefined;
  /** Makes the change even if fewer usable instances than the service's `minUsable` remain. */
  readonly force?: boolean | undefined;
}

/** The result of a drain. */
export interface Drained {
  /** The revision of the change to DRAINING. */
  readonly revision: number;
  /** The number of live subscribers of the service. */
  readonly subscribers: number;
  /** The number of subscribers that have stopped sending new requests to the instance. */
  readonly acknowledged: number;
  /** Some of the subscribers that have not acknowledged the drain and may still send requests. */
  readonly missing: readonly string[];
  /** Members that did not report on their subscribers. */
  readonly silentMembers: readonly string[];
  /** Present if the wait ended this long before the service's minimum drain time, or a TTL or poll interval, did. */
  readonly remainingMs?: number;
  /**
   * Some of the consumers that cache or poll, and so cannot confirm a drain. Absent if there are none, or if the service
   * has a minimum drain time.
   */
  readonly unconfirmed?: readonly string[];
}

const defaultWaitMs = 30_000;
/** The first request's wait as a share of the hedging delay: 1 s by default, which is enough for most drains. */
const firstWaitShare = 0.4;

const procedure = { method: registryService.drain, convert: drainedOf };

/**
 * A member responds only at the end of a wait, so a long one cannot be told from a failure. The first request therefore
 * waits briefly, and times out and fails over like any other write. Further requests wait for the rest of the time.
 */
export async function drain(
  connection: Connection,
  { namespace, service, id }: InstanceRef,
  options: DrainOptions = {},
): Promise<Drained> {
  const { reason, lease, operator: operatorName, force, signal } = options;
  const request = { namespace, service, id, reason, lease, operatorName, force, requestId: connection.nextRequestId() };
  const { hedgeAfterMs } = connection.tuning;
  // Send a waitMs of at least 1, because 0 selects the server's default.
  const waitMs = Math.max(1, Math.trunc(milliseconds(options.waitMs ?? defaultWaitMs, 'waitMs')));
  const timeoutMs = milliseconds(options.timeoutMs ?? connection.timeoutMs, 'timeoutMs');
  const briefMs = Math.max(1, Math.floor(Math.min(waitMs, firstWaitShare * hedgeAfterMs, timeoutMs / 4)));
  // The member must see a wait that is too long, to reject it before anything changes.
  const firstMs = waitMs > limits.maxDrainWaitMs ? waitMs : briefMs;
  const startedAt = performance.now();
  const deadline = startedAt + (options.timeoutMs == null ? Number.POSITIVE_INFINITY : timeoutMs);

  const waitOn = (ms: number, requestId: string): Promise<Drained> =>
    connection
      .unary(
        { ...procedure, hedgeAfterMs: ms + hedgeAfterMs },
        { ...request, requestId, waitMs: ms },
        { signal, timeoutMs: options.timeoutMs == null ? ms + timeoutMs : deadline - performance.now() },
      )
      .catch((error: unknown) => {
        throw afterProgress(error);
      });

  const first = await connection.unary(procedure, { ...request, waitMs: firstMs }, { signal, timeoutMs });
  const firstAt = performance.now();
  // A member also ends a drain early despite `silentMembers`, once their subscribers have had time to move.
  const isOver = isComplete(first) || firstAt - startedAt < firstMs / 2 || deadline - firstAt < firstMs;
  let drained = first;
  if (!isOver && waitMs > firstMs) {
    // With the same request ID, the member does not change the instance again.
    drained = await waitOn(waitMs - firstMs, request.requestId);
    // It now counts the age of caches from the start of the first request, which may have been slow to commit.
    const commitMs = firstAt - startedAt - firstMs;
    const cachedUntil = Math.min(firstAt + (first.remainingMs ?? 0), deadline);
    const shortfallMs = Math.min(commitMs, cachedUntil - performance.now());
    if (!drained.remainingMs && shortfallMs > 0) {
      await pause(shortfallMs, signal);
      throwIfAborted(signal);
    }
  }
  if (!drained.remainingMs || options.waitMs !== undefined || options.timeoutMs !== undefined) return drained;
  return waitOn(restOfDrainMs(drained.remainingMs), connection.nextRequestId());
}

function isComplete({ subscribers, acknowledged, silentMembers, remainingMs }: Drained): boolean {
  return acknowledged === subscribers && silentMembers.length === 0 && !remainingMs;
}

/** Returns the wait for a second request that completes a drain. The margin covers the skew of the members' clocks. */
export function restOfDrainMs(remainingMs: number): number {
  return Math.min(remainingMs + 5_000, 600_000);
}

export function drainedOf(response: DrainResponse): Drained {
  const { header, subscribers, acknowledged, missing, silentMembers, remainingMs, unconfirmed } = response;
  return {
    revision: header?.revision ?? 0,
    subscribers,
    acknowledged,
    missing,
    silentMembers,
    ...(remainingMs > 0 && { remainingMs }),
    ...(unconfirmed.length > 0 && { unconfirmed }),
  };
}
