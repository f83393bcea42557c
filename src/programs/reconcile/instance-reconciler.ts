/**
 * Makes the instances of one origin match those of another system, and writes only the differences. The instances of a
 * service share a lease. It is long, so that they outlast a restart of this process, and it cleans up after an uninstall.
 */

import { createHash } from 'node:crypto';
import { concurrently } from '../../base/async/concurrently.js';
import { Code, QuorateError, type Reason } from '../../base/errors.js';
import { limits } from '../../base/limits.js';
import { formatAddress } from '../../base/settings/address.js';
import { errorMessage } from '../../base/thrown.js';
import { reasonOf } from '../../client/errors.js';
import type {
  Instance,
  InstanceData,
  InstanceOrigin,
  InstanceRef,
  InstanceStatus,
  ProtocolFields,
} from '../../client/registry/instance.js';
import type { RegistryClient } from '../../client/registry/registry.js';
import type { RegistryMirror } from './registry-mirror.js';

export type SyncOrigin = Required<Pick<InstanceOrigin, 'kind' | 'name' | 'id'>>;

/** The fields that a sync takes from its source as they are. */
type SyncedData = Required<
  Omit<InstanceData, keyof InstanceRef | 'status' | 'checks' | 'origin' | 'weight' | 'protocolFields'>
>;

export interface WantedInstance extends SyncedData, Pick<InstanceData, 'id' | 'weight' | 'protocolFields'> {
  /** By default, the reconciler's. */
  readonly origin?: InstanceOrigin;
  readonly status: InstanceStatus;
  readonly reason?: string;
  /** Changes at most the status. Registering a SUSPECT instance again would vouch for it. */
  readonly isUnconfirmed?: boolean;
}

export interface ReconcilerOptions {
  readonly registry: RegistryClient;
  readonly mirror: RegistryMirror;
  readonly namespace: string;
  readonly origin: SyncOrigin;
  /** By default, the reconciler owns the instances with exactly its origin. */
  readonly owns?: (instance: Instance) => boolean;
  readonly leaseTtlMs: number;
  /** Called before each write. It throws if this process may no longer write. */
  readonly beforeWrite: () => void;
}

/** Errors that mean that the mirror was behind. */
const raceReasons: readonly (Reason | undefined)[] = ['INSTANCE_NOT_FOUND', 'LEASE_NOT_FOUND', 'LEASE_MISMATCH'];
const mirrorLagMs = 1_000;

/** The outcome of reconciling one service. */
export class Reconciliation {
  /** Why an instance is not as wanted, by ID. */
  readonly problems = new Map<string, string>();
  /** The last error that another attempt may not have. */
  error: unknown;
  revision = 0;
}

export class InstanceReconciler {
  constructor(private readonly options: ReconcilerOptions) {}

  /** Returns the instances of a service that have our origin, by ID. */
  owned(service: string): Map<string, Instance> {
    const owned = new Map<string, Instance>();
    for (const each of this.options.mirror.instances(service).values()) if (this.owns(each)) owned.set(each.id, each);
    return owned;
  }

  async reconcile(service: string, candidates: readonly WantedInstance[]): Promise<Reconciliation> {
    const { mirror, registry } = this.options;
    const result = new Reconciliation();
    const owned = this.owned(service);
    const wanted = this.withoutConflicts(service, candidates, result);
    const added: WantedInstance[] = [];
    const changed: (Pick<WantedInstance, 'id' | 'status' | 'reason'> & { readonly instance: Instance })[] = [];
    for (const each of wanted) {
      const instance = owned.get(each.id);
      if (!instance || !(each.isUnconfirmed || hasData(instance, each))) added.push(each);
      else if (ownStatusOf(instance) !== each.status)
        changed.push({ id: each.id, status: each.status, reason: each.reason, instance });
    }
    const ids = new Set(wanted.map(({ id }) => id));
    const removed = [...owned.values()].filter(({ id }) => !ids.has(id));

    // Additions come first, so that a replaced service is never empty and keeps its lease.
    await this.register(service, added, owned, result);
    await this.writeEach(changed, result, ({ instance, status, reason }) =>
      registry.setStatus(instance, status, { lease: instance.lease, reason }),
    );
    await this.writeEach(removed, result, (instance) => removeInstance(registry, instance));
    await mirror.reaches(result.revision, mirrorLagMs);
    return result;
  }

  /** Returns the live leases of all owned instances, including those that an earlier process created. */
  leases(): string[] {
    const instances = [...this.options.mirror.names].flatMap((service) => [...this.owned(service).values()]);
    return [...new Set(instances.filter((each) => !hasExpired(each)).map(({ lease }) => lease))];
  }

  private owns(instance: Instance): boolean {
    return this.options.owns?.(instance) ?? hasOrigin(instance, this.options.origin);
  }

  /** Leaves out instances whose ID or address another registration has. */
  private withoutConflicts(
    service: string,
    candidates: readonly WantedInstance[],
    { problems }: Reconciliation,
  ): readonly WantedInstance[] {
    const all = this.options.mirror.instances(service);
    const others = [...all.values()].filter((each) => !this.owns(each) && !hasExpired(each));
    if (others.length === 0) return candidates;
    const byId = new Map(others.map((each) => [each.id, each]));
    const byEndpoint = new Map(others.map((each) => [endpointOf(each), each]));
    return candidates.filter((wanted) => {
      const twin = byEndpoint.get(endpointOf(wanted));
      // Of two origins, the later one yields. Otherwise both would, again and again.
      const isEarlier = twin?.origin && (all.get(wanted.id)?.createRevision ?? Infinity) < twin.createRevision;
      const namesake = byId.get(wanted.id);
      if (namesake && (namesake.origin || namesake !== twin))
        problems.set(wanted.id, `another ${namesake.origin ? 'cluster' : 'program'} has registered ${wanted.id}`);
      // Without an origin, the twin is the same program's own registration.
      else if (!namesake && twin?.origin && !isEarlier)
        problems.set(
          wanted.id,
          `skipped ${wanted.id}: ${twin.id} of the cluster ${twin.origin.name} has the same address ${endpointOf(wanted)}; give the clusters separate networks`,
        );
      return !namesake && (!twin || isEarlier);
    });
  }

  private async register(
    service: string,
    instances: readonly WantedInstance[],
    owned: ReadonlyMap<string, Instance>,
    result: Reconciliation,
  ): Promise<void> {
    const { registry, namespace, origin, leaseTtlMs: ttlMs } = this.options;
    let shared = [...owned.values()].find((each) => !hasExpired(each))?.lease;
    const grant = async (wanted: WantedInstance) => {
      const before = owned.get(wanted.id);
      const lease = before && !hasExpired(before) ? before.lease : shared;
      const granted = await registry.grant({ origin, ...wanted, namespace, service }, { lease, ttlMs });
      shared ??= granted.lease;
      return granted;
    };
    // The first registration creates the lease.
    let done = 0;
    while (shared === undefined && result.error === undefined && done < instances.length)
      await this.writeEach(instances.slice(done, ++done), result, grant);
    if (shared !== undefined) await this.writeEach(instances.slice(done), result, grant);
  }

  /** An invalid instance fails alone. After any other error, the remaining writes would most likely fail too. */
  private async writeEach<Item extends { readonly id: string }>(
    items: readonly Item[],
    result: Reconciliation,
    write: (item: Item) => Promise<{ readonly revision: number }>,
  ): Promise<void> {
    let hasFailed = false;
    await concurrently(items, async (item) => {
      if (hasFailed) return;
      this.options.beforeWrite();
      try {
        const { revision } = await write(item);
        result.revision = Math.max(result.revision, revision);
      } catch (error) {
        const isInvalid = error instanceof QuorateError && error.code === Code.INVALID_ARGUMENT;
        if (!isInvalid) result.error = error;
        if (raceReasons.includes(reasonOf(error))) return;
        result.problems.set(item.id, isInvalid ? `${item.id}: ${errorMessage(error)}` : errorMessage(error));
        hasFailed ||= !isInvalid;
      }
    });
  }
}

/** Returns the ID under which a sync registers an instance that its source calls `name`. */
export function instanceIdOf(syncName: string, name: string): string {
  const id = `${syncName}.${name.replaceAll(':', '-')}`;
  if (id.length <= limits.nameLength) return id;
  return `${id.slice(0, limits.nameLength - 9)}-${createHash('sha256').update(id).digest('hex').slice(0, 8)}`;
}

export function unchanged(instance: Instance): WantedInstance {
  const { id, address, port, ports, zone, version, metadata, protocolFields } = instance;
  const data = { id, address, port, ports, zone, version, metadata, protocolFields };
  return { ...data, weight: ownWeightOf(instance), status: ownStatusOf(instance) };
}

export function hasOrigin({ origin }: Instance, { kind, name, id }: SyncOrigin): boolean {
  return origin?.kind === kind && origin.name === name && origin.id === id;
}

/** Drains the instance first, because canary analysis takes one that vanishes while it is UP for a crash. */
export async function removeInstance(
  registry: RegistryClient,
  instance: Instance,
): Promise<{ readonly revision: number }> {
  const { lease } = instance;
  if (ownStatusOf(instance) === 'UP' && !hasExpired(instance))
    await registry.setStatus(instance, 'DRAINING', { lease, reason: 'removed at its origin' });
  return registry.deregister(instance, { lease });
}

/** Returns the status that the owner has set, whatever an operator has. */
export function ownStatusOf({ status, mark: override, ownStatus = 'UP' }: Instance): InstanceStatus {
  return override ? ownStatus : status;
}

function ownWeightOf({ weight, weightOverride }: Instance): number {
  return weightOverride?.ownWeight ?? weight;
}

/** Only self-preservation lists an instance whose lease has expired. */
function hasExpired({ health }: Instance): boolean {
  return health === 'SUSPECT';
}

/** Each change runs this for every instance of the service, for which isDeepStrictEqual is too slow. */
export function hasData(instance: Instance, wanted: WantedInstance): boolean {
  return (
    !hasExpired(instance) &&
    instance.address === wanted.address &&
    instance.port === wanted.port &&
    instance.zone === wanted.zone &&
    instance.version === wanted.version &&
    (wanted.weight === undefined || ownWeightOf(instance) === wanted.weight) &&
    (wanted.origin === undefined || instance.origin?.id === wanted.origin.id) &&
    hasProtocolFields(instance.protocolFields, wanted.protocolFields) &&
    hasSameEntries(instance.ports, wanted.ports) &&
    hasSameEntries(instance.metadata, wanted.metadata)
  );
}

/** The cluster drops the authorization of VIP addresses that the sync may not use, so those are no difference. */
function hasProtocolFields(stored: ProtocolFields | undefined, wanted: ProtocolFields | undefined): boolean {
  if (!stored || !wanted) return stored === wanted;
  const textOf = (fields: ProtocolFields) => JSON.stringify({ ...fields, authorizedVips: undefined });
  return textOf(stored) === textOf(wanted) && stored.authorizedVips.every((vip) => wanted.authorizedVips.includes(vip));
}

function hasSameEntries<Value>(a: Readonly<Record<string, Value>>, b: Readonly<Record<string, Value>>): boolean {
  const keys = Object.keys(a);
  return keys.length === Object.keys(b).length && keys.every((key) => a[key] === b[key]);
}

function endpointOf({ address, port }: Pick<InstanceData, 'address' | 'port'>): string {
  return formatAddress({ host: address, port });
}
