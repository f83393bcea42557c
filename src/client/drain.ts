/** Drains an instance. */
import { type DrainRequestIn, type DrainResponse, registryService } from '../wire/proto/gen/quorate.js';
import { milliseconds } from './checks.js';
import type { Procedure } from './client-call.js';
import type { Connection } from './connection.js';
import type { InstanceRef } from './instance.js';
import type { CallOptions } from './options.js';

/** Options for draining an instance. */
export interface DrainOptions extends CallOptions {
  /** How long to wait for subscribers, in milliseconds, up to 600,000. Default: 30,000. */
  readonly waitMs?: number;
  /** The reason for the drain, at most 256 characters. */
  readonly reason?: string;
  /**
   * The operator's name. If set, the drain is a status override: the instance stays DRAINING until an operator sets it
   * UP.
   */
  readonly operator?: string;
  /** The owner's lease. Fails with LEASE_MISMATCH unless the instance is still attached to it. */
  readonly lease?: string;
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
}

const defaultWaitMs = 30_000;

/** Builds a drain request. The wait time is added to the timeout and the hedging delay. */
export function drainCall(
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
    },
    timeoutMs: options?.timeoutMs ?? waitMs + connection.timeoutMs,
  };
}

function drainedOf({ header, subscribers, acknowledged, missing, silentMembers }: DrainResponse): Drained {
  return { revision: header?.revision ?? 0, subscribers, acknowledged, missing, silentMembers };
}
