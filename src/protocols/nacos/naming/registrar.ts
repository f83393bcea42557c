/** Translates Nacos' writes into registry commands. Callers must have passed a read barrier. */
import type { Reason } from '../../../base/errors.js';
import { type Key, type LeaseId, MEMBER } from '../../../base/ids.js';
import { since } from '../../../base/levels.js';
import { limits } from '../../../base/limits.js';
import type { SingleCommand } from '../../../core/machine/commands/all.js';
import { asError } from '../../../core/machine/failure.js';
import { current } from '../../../core/machine/kv/range-query.js';
import { parseOverride } from '../../../core/machine/registry/instance-status-json.js';
import type { Result } from '../../../core/machine/types.js';
import { overrideKey } from '../../../core/model/registry-keys.js';
import { invalidField } from '../../../core/model/validate.js';
import type { OutcomeCallback, Replica } from '../../../replica/types.js';
import type { Call } from '../../../server/call/call.js';
import { transact } from '../../../server/call/record-txn.js';
import { isRedundant } from '../../../server/registry/instance-writes.js';
import { instanceId, keyOf, type ServiceRef } from './names.js';
import type { Registration } from './registration.js';
import { findEntry, type Owner, storedJson } from './stored.js';

/** The operator name in the status overrides that `PUT instance` sets. */
export const operatorName = 'nacos';
/** Nacos forgets an operator's changes once the instance has been gone for this long. */
const overrideRetentionMs = 60_000;

/** Errors that mean the instance or its lease was concurrently removed or replaced. */
const raceReasons: readonly Reason[] = ['INSTANCE_NOT_FOUND', 'LEASE_NOT_FOUND', 'LEASE_MISMATCH'];

type Place = Pick<ServiceRef, 'namespace' | 'service'>;
type Submit = (command: SingleCommand, done: OutcomeCallback) => void;

/** An instance that has been validated and is ready to be stored. */
export interface Prepared {
  readonly service: ServiceRef;
  readonly id: string;
  readonly key: Key;
  readonly json: Buffer;
}

export class Registrar {
  private readonly submit: Submit;

  /** @param call the request on whose behalf to write; without it, the member writes on its own behalf */
  constructor(
    private readonly replica: Replica,
    call?: Pick<Call<never>, 'replicate' | 'waitUntil'>,
  ) {
    this.submit = call
      ? (command, done) => call.replicate(command, '', call.waitUntil, done)
      : (command, done) =>
          replica.submit(command, '', performance.now() + limits.defaultDeadlineMs, done, undefined, MEMBER);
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
    const result = await this.apply({ kind: 'register', ...placeOf(service, id), json, lease, ttlMs });
    if (isNew) await this.dropOldOverride(prepared);
    if (result.kind === 'register') return result.lease;
    // A newer connection has registered the same instance, which stays listed.
    return result.kind === 'error' && result.reason === 'LEASE_MISMATCH' ? lease : undefined;
  }

  /** Registers an instance without a lease. */
  async registerPersistent<Res>(call: Call<Res>, prepared: Prepared): Promise<void> {
    const isNew = this.replica.machine.leaseOf(prepared.key) === undefined;
    await new Promise<void>((resolve) => transact(call, (txn) => txn.register(prepared.key, prepared.json), resolve));
    if (isNew) await this.dropOldOverride(prepared);
  }

  /** Removes an instance that is shutting down, unless it has moved to another lease. */
  async deregister(service: Place, id: string, lease: LeaseId): Promise<void> {
    await Promise.all([this.markLeaving(service, id, lease), this.remove(service, id, lease)]);
  }

  /**
   * Sets an instance to DRAINING before its removal, which is how canary analysis tells an orderly exit from a crash.
   * It does nothing unless a release is running.
   */
  async markLeaving(service: Place, id: string, lease: LeaseId): Promise<void> {
    if (this.replica.machine.releases.openCount === 0) return;
    const status = { status: 'DRAINING', reason: 'shutting down', atMs: Date.now() };
    await this.apply({ kind: 'setStatus', ...placeOf(service, id), ...status, lease: lease || undefined });
  }

  /** Resolves to false if the lease no longer exists. */
  async revoke(lease: LeaseId): Promise<boolean> {
    return (await this.apply({ kind: 'leaseRevoke', id: lease })).kind !== 'error';
  }

  /** Removes an instance as after a crash, unless it has moved to another lease. */
  async remove(service: Place, id: string, lease: LeaseId): Promise<void> {
    await this.apply({ kind: 'deregister', ...placeOf(service, id), lease });
  }

  /** Sets or clears the operator's status override. */
  async setEnabled(service: Place, id: string, enabled: boolean): Promise<void> {
    const status = { status: enabled ? 'UP' : 'DRAINING', reason: '', atMs: Date.now() };
    await this.apply({ kind: 'setStatus', ...placeOf(service, id), ...status, operatorName });
  }

  /**
   * Clears an override from `PUT instance` if the instance was gone for a minute. Other overrides last a day, but
   * deployment scripts disable an instance, stop it, and expect it to come back enabled. The override's lease restarted
   * when the instance left. Its age is accurate only after a write, which advances the cluster clock.
   */
  private async dropOldOverride({ service, id, key }: Prepared): Promise<void> {
    const { machine } = this.replica;
    const left = machine.level >= since.statusOverrides ? current(machine, overrideKey(key)) : undefined;
    const times = left && parseOverride(left.value)?.operatorName === operatorName && machine.leaseTimes(left.lease);
    if (times && times.ttlMs - times.remainingMs >= overrideRetentionMs)
      await new Registrar(this.replica).setEnabled(service, id, true);
  }

  /** Submits a command. Rejects with its error, unless it merely lost a race. */
  private apply(command: SingleCommand): Promise<Result> {
    return new Promise((resolve, reject) => {
      this.submit(command, (error, outcome) => {
        const result = outcome?.result;
        if (!result) reject(error);
        else if (result.kind === 'error' && !raceReasons.includes(result.reason)) reject(asError(result));
        else resolve(result);
      });
    });
  }
}

function placeOf({ namespace, service }: Place, instance: string) {
  return { namespace, service, instance };
}
