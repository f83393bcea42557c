/** Calls `quorate.v1.RegionService`, which the client library does not offer. */
import { limits } from '../../base/limits.js';
import type { Connection } from '../../client/connection/connection.js';
import type { CallOptions } from '../../client/options.js';
import { type Drained, drainedOf, restOfDrainMs } from '../../client/registry/drain.js';
import type { Instance } from '../../client/registry/instance.js';
import type { Evacuation, EvacuationStep } from '../../core/model/evacuation.js';
import {
  type GetRegionResponse,
  regionService,
  type SetEvacuationRequestIn,
  type SetEvacuationResponse,
} from '../../wire/proto/gen/quorate.js';

export interface RegionState {
  readonly evacuations: readonly Evacuation[];
  /** The services that have remote instances or are evacuated, as `namespace/service`. Empty without `withServices`. */
  readonly services: readonly string[];
}

export function getRegion(
  connection: Connection,
  { withServices = false, ...options }: CallOptions & { readonly withServices?: boolean } = {},
): Promise<RegionState> {
  const convert = ({ evacuations, services }: GetRegionResponse) => ({ evacuations, services });
  return connection.unary({ method: regionService.getRegion, convert }, { withServices }, options);
}

/** Resolves to the revision of the step. */
export function setEvacuation(
  connection: Connection,
  step: EvacuationStep,
  fields: SetEvacuationRequestIn,
): Promise<number> {
  const convert = ({ header }: SetEvacuationResponse) => header?.revision ?? 0;
  const request = { ...fields, step, requestId: connection.nextRequestId() };
  return connection.unary({ method: regionService.setEvacuation, convert }, request, undefined);
}

/** Waits for the consumers of an instance that is out of service, for as long as a drain does by default. */
export async function awaitConsumers(
  connection: Connection,
  instance: Instance,
  signal: AbortSignal,
): Promise<Drained> {
  const { namespace, service, statusChangedAtMs: sinceMs, revision } = instance;
  const wait = (waitMs: number) => {
    const hedgeAfterMs = waitMs + connection.tuning.hedgeAfterMs;
    const procedure = { method: regionService.awaitDrain, convert: drainedOf, hedgeAfterMs };
    const options = { signal, timeoutMs: waitMs + connection.timeoutMs };
    return connection.unary(procedure, { namespace, service, sinceMs, revision, waitMs }, options);
  };
  const drained = await wait(limits.drainWaitMs);
  return drained.remainingMs ? wait(restOfDrainMs(drained.remainingMs)) : drained;
}
