/** Drains and removes the remote instances of a sync that has stopped or has lost its source. */
import { concurrently } from '../../base/async/concurrently.js';
import { reasonOf } from '../../client/errors.js';
import type { Instance } from '../../client/registry/instance.js';
import type { RegistryClient } from '../../client/registry/registry.js';
import { type ServiceSelection, selects } from '../../core/model/service-pattern.js';
import { CommandError, CommandExit } from '../../terminal/exit-codes.js';
import { runningReplica } from '../reconcile/leftovers.js';
import { defaultTiming, type Timing } from './context.js';
import { findCopies } from './copies.js';
import { awaitDrain, drainReason } from './drain.js';
import { isReplica } from './replica-report.js';

export interface CleanupOptions extends ServiceSelection {
  readonly name: string;
  readonly timing?: Partial<Timing>;
}

/**
 * Resolves to the number of instances that are gone.
 * @throws CommandError if a replica still reaches the source, and so would undo the cleanup
 */
export async function cleanUp(options: CleanupOptions, registry: RegistryClient, signal: AbortSignal): Promise<number> {
  const { name, patterns } = options;
  const timing = { ...defaultTiming, ...options.timing };
  const replica = await runningReplica(
    { registry, timing, signal },
    name,
    (each) => isReplica(each) && each.status === 'UP',
  );
  if (replica)
    throw new CommandError(
      `the sync ${name} is still running on ${replica.address}: stop all replicas first`,
      CommandExit.PRECONDITION,
    );
  const skips = (namespace: string, service: string) => !selects(options, namespace, service);
  const services = await findCopies(registry, name, patterns, { signal, skips });
  const copies = services.flatMap((each) => each.copies);
  await forEach(copies, (copy) =>
    registry.setStatus(copy, 'DRAINING', { lease: copy.lease, reason: drainReason, signal }),
  );
  // The drain of one copy covers the earlier changes of its service.
  const named = services.flatMap((each) => each.copies.slice(-1));
  await forEach(named, (copy) => awaitDrain(registry, copy, { signal }));
  await forEach(copies, (copy) => registry.deregister(copy, { lease: copy.lease, signal }));
  return copies.length;
}

/** The copies may expire at any time, because nothing renews them. */
async function forEach(copies: readonly Instance[], work: (copy: Instance) => Promise<unknown>): Promise<void> {
  await concurrently(copies, (copy) =>
    work(copy).catch((error: unknown) => {
      if (reasonOf(error) !== 'INSTANCE_NOT_FOUND') throw error;
    }),
  );
}
