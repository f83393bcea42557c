/** The relation between an instance of the source, the *original*, and its local *copy*. */
import { concurrently } from '../../base/async/concurrently.js';
import { isRemote } from '../../base/registry/origin.js';
import type { CallOptions } from '../../client/options.js';
import type { Instance, InstanceOrigin } from '../../client/registry/instance.js';
import type { RegistryClient } from '../../client/registry/registry.js';
import { namespacesOf, type Pattern } from '../../core/model/service-pattern.js';
import { instanceIdOf, type WantedInstance } from '../reconcile/instance-reconciler.js';

/** The origin's ID is ignored, because it changes when the source is rebuilt. */
export function isCopy(instance: Instance, syncName: string): boolean {
  return isRemote(instance) && instance.origin?.name === syncName;
}

/** A copy has no checks, because the source runs them, and members often cannot reach another region. */
export function copyOf(original: Instance, origin: InstanceOrigin, weight: number): WantedInstance {
  const { address, port, ports, zone, version, metadata, protocolFields } = original;
  const id = instanceIdOf(origin.name, original.id);
  return { id, address, port, ports, weight, zone, version, metadata, protocolFields, origin, status: 'UP' };
}

/** @param path `namespace/service` */
export function instancesOf(
  registry: RegistryClient,
  path: string,
  options?: CallOptions,
): Promise<readonly Instance[]> {
  const [namespace = '', service = ''] = path.split('/');
  return registry.listInstances(namespace, service, options);
}

export interface ServiceWithCopies {
  readonly namespace: string;
  readonly service: string;
  readonly copies: readonly Instance[];
}

/** Finds a sync's copies in the namespaces of its patterns. They may stem from a run with other patterns. */
export async function findCopies(
  registry: RegistryClient,
  syncName: string,
  patterns: readonly Pattern[],
  {
    signal,
    skips,
  }: { readonly signal?: AbortSignal; readonly skips?: (namespace: string, service: string) => boolean },
): Promise<ServiceWithCopies[]> {
  const found: ServiceWithCopies[] = [];
  for (const namespace of namespacesOf(patterns).sort()) {
    const names = (await registry.listServices(namespace, { signal })).map(({ name }) => name).sort();
    const services = await concurrently(names, async (service) => {
      const all = skips?.(namespace, service) ? [] : await registry.listInstances(namespace, service, { signal });
      const copies = all.filter((each) => isCopy(each, syncName));
      return { namespace, service, copies };
    });
    found.push(...services.filter(({ copies }) => copies.length > 0));
  }
  return found;
}
