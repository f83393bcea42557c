/** Drains an instance. */
import { type DrainRequestIn, type DrainResponse, registryService } from '../../wire/proto/gen/quorate.js';
import { milliseconds } from '../checks.js';
import type { Procedure } from '../connection/client-call.js';
import type { Connection } from '../connection/connection.js';
import type { CallOptions } from '../options.js';
import type { InstanceRef } from './instance.js';

/** Options for draining an instance. */
export interface DrainOptions extends CallOptions {
  /**
   * The longest wait, in milliseconds, up to 600,000. By default, subscribers get 30,000, and the drain then lasts for as
   * long as the service's minimum drain time and its consumers' caches require, unless `timeoutMs` is set.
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

export async function drain(
  connection: Connection,
  ref: InstanceRef,
  options: DrainOptions | undefined,
): Promise<Drained> {
  const { procedure, request, timeoutMs } = drainCall(connection, ref, options);
  const drained = await connection.unary(procedure, request, { ...options, timeoutMs });
  if (!drained.remainingMs || options?.waitMs !== undefined || options?.timeoutMs !== undefined) return drained;
  return drain(connection, ref, { ...options, waitMs: restOfDrainMs(drained.remainingMs) });
}

/** Returns the wait for a second request that completes a drain. The margin covers the skew of the members' clocks. */
export function restOfDrainMs(remainingMs: number): number {
  return Math.min(remainingMs + 5_000, 600_000);
}

/** Builds a drain request. The wait time is added to the timeout and the hedging delay. */
function drainCall(
  connection: Connection,
  { namespace, service, id }: InstanceRef,
  options: DrainOptions | undefined,
): { procedure: Procedure<DrainRequestIn, DrainResponse, Drained>; request: DrainRequestIn; timeoutMs: number } {
  const waitMs = milliseconds(options?.waitMs ?? defaultWaitMs, 'waitMs');
  const requestId = connection.nextRequestId();
  return {
    procedure: {
      method: registryService.drain,
      convert: drainedOf,
      hedgeAfterMs: waitMs + connection.ring.tuning.hedgeAfterMs,
    },
    // Send a waitMs of at least 1, because 0 selects the server's default.
    request: {
      namespace,
      service,
      id,
      waitMs: Math.max(1, waitMs),
      reason: options?.reason,
      requestId,
      lease: options?.lease,
      operatorName: options?.operator,
      force: options?.force,
    },
    timeoutMs: options?.timeoutMs ?? waitMs + connection.timeoutMs,
  };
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
