/** Registers, renews, overrides and removes instances for every protocol but Consul's, which needs transactions. */
import { QuorateError, type Reason } from '../../base/errors.js';
import { type Key, type LeaseId, NO_LEASE } from '../../base/ids.js';
import type { SingleCommand } from '../../core/machine/commands/all.js';
import type { SetStatusCommand } from '../../core/machine/commands/set-status.js';
import { asError } from '../../core/machine/failure.js';
import { currentVersion } from '../../core/machine/kv/range-query.js';
import { parseStatusOverride } from '../../core/machine/registry/instance-status-json.js';
import { instanceNotFound } from '../../core/machine/registry/ownership.js';
import type { Result } from '../../core/machine/types.js';
import { need } from '../../core/model/grant.js';
import type { StatusName } from '../../core/model/instance-status.js';
import { instanceKey, statusOverrideKey } from '../../core/model/registry-keys.js';
import type { Replica } from '../../replica/types.js';
import { type Submission, submitAsMember } from '../../replica/writes/submit.js';
import { type Call, staleRead } from '../call/call.js';
import { submitAsCaller } from '../call/submit.js';
import type { KeepAliveBatcher } from '../grpc/keep-alive.js';
import { claimOf } from './lease-claim.js';

export interface InstanceName {
  readonly namespace: string;
  readonly service: string;
  readonly id: string;
}

/** The instance's owner (by lease), an operator (by name), or neither. */
export type StatusSetter = Pick<SetStatusCommand, 'lease' | 'operatorName' | 'force'>;

/** A request that consists of one write submits its command itself, with its request ID. */
export const instanceCommands = {
  /** With NO_LEASE, the instance gets a new lease with this TTL. */
  register: (name: InstanceName, json: Uint8Array, lease: LeaseId, ttlMs: number) =>
    ({ kind: 'register', ...targetOf(name), json, lease, ttlMs }) as const,
  setStatus: (name: InstanceName, status: StatusName, reason: string, setter: StatusSetter) =>
    ({ kind: 'setStatus', ...targetOf(name), status, reason, atMs: Date.now(), ...setter }) as const,
  /** Without a weight, the override is removed. */
  setWeight: (name: InstanceName, weight: number | undefined, operatorName: string, reason?: string) =>
    ({ kind: 'setWeight', ...targetOf(name), weight, operatorName, reason, atMs: Date.now() }) as const,
  /** With NO_LEASE, the instance is removed whoever owns it. */
  deregister: (name: InstanceName, lease: LeaseId) => ({ kind: 'deregister', ...targetOf(name), lease }) as const,
};

export type Submit = (command: SingleCommand) => Promise<Submission>;

export function asCaller(call: Pick<Call<never>, 'replicate' | 'waitUntil'>): Submit {
  return (command) => submitAsCaller(call, command);
}

/** Errors that mean the instance or its lease was concurrently removed or replaced. */
const raceReasons: readonly Reason[] = ['INSTANCE_NOT_FOUND', 'LEASE_NOT_FOUND', 'LEASE_MISMATCH'];

/**
 * Runs the writes of a request that takes several steps. Another client may remove or replace the instance between
 * them. That is not an error, and the step resolves to false.
 */
export class Registrar {
  constructor(
    private readonly replica: Replica,
    private readonly submit: Submit = (command) => submitAsMember(replica, command),
  ) {}

  /** Resolves to the instance's lease, or to the reason why the given lease can no longer register it. */
  async register(
    name: InstanceName,
    json: Uint8Array,
    lease: LeaseId,
    ttlMs: number,
  ): Promise<{ readonly lease?: LeaseId; readonly lost?: 'replaced' | 'expired' }> {
    const result = await this.apply(instanceCommands.register(name, json, lease, ttlMs));
    if (result.kind === 'register') return result;
    return { lost: result.kind === 'error' && result.reason === 'LEASE_MISMATCH' ? 'replaced' : 'expired' };
  }

  async renew(lease: LeaseId): Promise<boolean> {
    const result = await this.apply({ kind: 'leaseKeepAlive', ids: [lease] });
    return result.kind === 'leaseKeepAlive' && (result.ttlsMs[0] ?? 0) > 0;
  }

  /** Sets an operator's status override. UP clears it. */
  overrideStatus(
    name: InstanceName,
    status: StatusName,
    operatorName: string,
    reason = '',
    force = false,
  ): Promise<boolean> {
    return this.succeeds(instanceCommands.setStatus(name, status, reason, { operatorName, ...(force && { force }) }));
  }

  /**
   * Clears the override that an earlier registration left, if one of these operators set it. This needs no permission.
   * Overrides outlast it, but deployments for other registries disable an instance, stop it, and expect it back enabled.
   * @param goneForMs the minimum time since the instance left. It is accurate only after a write, which advances the
   * cluster clock.
   */
  async dropLeftoverStatusOverride(name: InstanceName, operators: readonly string[], goneForMs = 0): Promise<void> {
    const { machine } = this.replica;
    const left = currentVersion(machine, statusOverrideKey(keyOf(name)));
    const operator = left && parseStatusOverride(left.value)?.operatorName;
    if (!left || !operator || !operators.includes(operator)) return;
    const { ttlMs = 0, remainingMs = 0 } = machine.leaseTimes(left.lease) ?? {};
    if (Math.max(0, ttlMs - remainingMs) >= goneForMs)
      await new Registrar(this.replica).overrideStatus(name, 'UP', operator);
  }

  remove(name: InstanceName, lease = NO_LEASE): Promise<boolean> {
    return this.succeeds(instanceCommands.deregister(name, lease));
  }

  /** Removes an instance that is shutting down in order. */
  async leave(name: InstanceName, lease: LeaseId): Promise<boolean> {
    const [, isRemoved] = await Promise.all([this.markLeaving(name, lease), this.remove(name, lease)]);
    return isRemoved;
  }

  /** Removes a lease with its instances. Those that are not listed as `leaving` count as crashed. */
  async revoke(lease: LeaseId, leaving: readonly InstanceName[]): Promise<void> {
    const marked = leaving.map((name) => this.markLeaving(name, lease));
    await Promise.all([...marked, this.apply({ kind: 'leaseRevoke', id: lease })]);
  }

  /** Canary analysis tells an orderly exit from a crash by the status DRAINING. Only a release needs this write. */
  private async markLeaving(name: InstanceName, lease: LeaseId): Promise<void> {
    if (this.replica.machine.releases.openCount === 0) return;
    await this.apply(
      instanceCommands.setStatus(name, 'DRAINING', 'shutting down', lease ? { lease } : { force: true }),
    );
  }

  private async succeeds(command: SingleCommand): Promise<boolean> {
    return (await this.apply(command)).kind !== 'error';
  }

  private async apply(command: SingleCommand): Promise<Result> {
    const { error, outcome } = await this.submit(command);
    if (!outcome || (error && !raceReasons.includes(error.reason))) throw error;
    return outcome.result;
  }
}

/** Renews a lease in a batch with others, and fails the request unless the lease still holds the instance. */
export function renewInstance(
  call: Call<{ ttlMs: number }>,
  batcher: KeepAliveBatcher,
  name: InstanceName,
  lease: LeaseId,
): void {
  call.require(need.service('register', name.namespace, name.service));
  call.after(batcher.renew(lease, call.caller.principal, call.connectionKey), (isRenewed) =>
    call.readAt(staleRead, (machine) => {
      const times = machine.isClientLease(lease) ? machine.leaseTimes(lease) : undefined;
      if (times && !isRenewed) call.caller.audit?.onDeniedRenewal(lease, false);
      if (!times || !isRenewed)
        throw new QuorateError('LEASE_NOT_FOUND', `lease ${lease} has ended or is not yours; register again`, {
          lease,
        });
      const { state } = claimOf(machine, keyOf(name), lease);
      if (state === 'gone') throw notRegistered(name);
      if (state === 'own') return call.reply({ ttlMs: times.ttlMs });
      throw new QuorateError(
        'LEASE_MISMATCH',
        `another registration has replaced ${name.id}; give each process its own ID`,
      );
    }),
  );
}

export function notRegistered(name: InstanceName): QuorateError {
  return asError(instanceNotFound(targetOf(name)));
}

function keyOf({ namespace, service, id }: InstanceName): Key {
  return instanceKey(namespace, service, id);
}

function targetOf({ namespace, service, id }: InstanceName) {
  return { namespace, service, instance: id };
}
