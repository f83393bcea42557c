/** Translates Nacos' writes for the registrar. Callers must have passed a read barrier. */
import type { Key, LeaseId } from '../../../base/ids.js';
import { invalidField } from '../../../core/model/validate.js';
import type { Replica } from '../../../replica/types.js';
import type { Call } from '../../../server/call/call.js';
import { transact } from '../../../server/call/record-txn.js';
import { isRedundant } from '../../../server/registry/instance-writes.js';
import { asCaller, Registrar } from '../../../server/registry/registrar.js';
import { instanceId, keyOf, type ServiceRef } from './names.js';
import type { Registration } from './registration.js';
import { findEntry, type Owner, storedJson } from './stored.js';

/** The operator name in the status overrides that `PUT instance` sets. */
export const operatorName = 'nacos';
/** Nacos forgets an operator's changes once the instance has been gone for this long. */
const statusOverrideRetentionMs = 60_000;

/** An instance that has been validated and is ready to be stored. */
export interface Prepared {
  readonly service: ServiceRef;
  readonly id: string;
  readonly key: Key;
  readonly json: Buffer;
}

export class NacosWriter {
  readonly registrar: Registrar;

  /** @param call the request on whose behalf to write; without it, the member writes on its own behalf */
  constructor(
    private readonly replica: Replica,
    call?: Pick<Call<never>, 'replicate' | 'waitUntil'>,
  ) {
    this.registrar = new Registrar(replica, call && asCaller(call));
  }

  /**
   * @param copy see instanceId
   * @throws QuorateError INVALID_FIELD
   */
  prepare(service: ServiceRef, registration: Registration, owner: Owner, copy = 0): Prepared {
    const id = instanceId(registration, copy);
    const key = keyOf(service, id);
    const known = findEntry(this.replica.machine, key)?.record;
    if (known?.kind === 'persistent' && owner.kind !== 'persistent')
      throw invalidField('instance', `${id} is persistent; deregister it before registering it as ephemeral`);
    return { service, id, key, json: storedJson(service, id, registration, { ...owner, update: known?.update }) };
  }

  /** Whether the instance is already stored like this, on this lease. */
  isStored({ key, json }: Prepared, lease: LeaseId): boolean {
    const { machine } = this.replica;
    return machine.leaseOf(key) === lease && isRedundant(machine, { action: 'register', key, json, atMs: 0 });
  }

  /**
   * Registers an instance on a lease, or with NO_LEASE on a new one. Resolves to the lease, or to undefined if the
   * lease no longer exists.
   */
  async register(prepared: Prepared, lease: LeaseId, ttlMs: number): Promise<LeaseId | undefined> {
    const { service, id, json } = prepared;
    const isNew = this.replica.machine.leaseOf(prepared.key) === undefined;
    const result = await this.registrar.register({ ...service, id }, json, lease, ttlMs);
    if (isNew) await this.dropOldStatusOverride(prepared);
    // A newer connection has registered the same instance, which stays listed.
    return result.lost === 'replaced' ? lease : result.lease;
  }

  /** Registers an instance without a lease. */
  async registerPersistent<Res>(call: Call<Res>, prepared: Prepared): Promise<void> {
    const isNew = this.replica.machine.leaseOf(prepared.key) === undefined;
    await new Promise<void>((resolve) => transact(call, (txn) => txn.register(prepared.key, prepared.json), resolve));
    if (isNew) await this.dropOldStatusOverride(prepared);
  }

  private dropOldStatusOverride({ service, id }: Prepared): Promise<void> {
    return this.registrar.dropLeftoverStatusOverride({ ...service, id }, [operatorName], statusOverrideRetentionMs);
  }
}
