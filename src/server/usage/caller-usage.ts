/** Applies the per-member quotas of a user (watches, connections and writes per second) to one caller. */
import type { Socket } from 'node:net';
import { present } from '../../base/assert.js';
import type { QuorateError } from '../../base/errors.js';
import { ANONYMOUS, type Principal } from '../../base/ids.js';
import { limits } from '../../base/limits.js';
import type { Command } from '../../core/machine/commands/all.js';
import type { BulkOperation } from '../../core/machine/commands/bulk.js';
import { failure } from '../../core/machine/failure.js';
import { countCeiling } from '../../core/machine/quotas/ceilings.js';
import { quotaExceeded } from '../../core/machine/quotas/errors.js';
import type { StateMachine } from '../../core/machine/state-machine.js';
import type { ErrorResult } from '../../core/machine/types.js';
import type { RequiredPermission } from '../../core/model/grant.js';
import { message, verbatim } from '../../core/model/messages/message.js';
import { quotaOwnerText, type TenantQuota } from '../../core/model/quota.js';
import { writesOf } from '../../replica/codec/bulk-codec.js';
import { decodeCommand, encodeCommand } from '../../replica/codec/command-codec.js';
import type { Origin } from '../auth/origin.js';
import type { ConnectionUse } from './connection-use.js';
import type { Meters } from './meters.js';
import { rejectionError } from './rejections.js';
import type { UserMeter } from './user-meter.js';
import { writeCostOf } from './write-cost.js';

/** A longer pause of a bulk stream would make the client look for another member. */
const maxBulkPauseMs = 500;
/** For this long after a rejection, the member checks the user's writes before it replicates them. */
const earlyCheckMs = 5_000;

/** The part of Caller that quotas depend on. */
interface Identity {
  readonly origin: Origin;
  readonly principal: Principal;
  readonly userId: Principal | undefined;
  readonly wallMs: number;
  readonly machine: StateMachine;
}

export class CallerUsage {
  /** Set for a request that writes only to keep something alive, such as a health check's result. It is not limited. */
  isKeepAlive = false;
  private use: ConnectionUse | undefined;
  /** The number of requests that this one stands for by scope, until its scope is known (see ScopeMeters.sample). */
  private weight = 0;
  private hasSubmitted = false;
  /** Set once a write of the request is admitted. Its later ones are charged but not rejected, so it cannot stop halfway. */
  private isWriteAdmitted = false;

  constructor(
    readonly meters: Meters,
    private readonly caller: Identity,
    private readonly socket: Socket,
  ) {}

  get meter(): UserMeter {
    return this.connectionUse.meter;
  }

  private get connectionUse(): ConnectionUse {
    this.use ??= this.meters.useOf(this.caller.origin, this.socket, this.caller.userId ?? ANONYMOUS);
    return this.use;
  }

  private get quota(): TenantQuota | undefined {
    const { caller } = this;
    const { quotas } = caller.machine;
    return quotas.size === 0 ? undefined : quotas.ofCaller(caller.principal, caller.wallMs);
  }

  /**
   * Counts a request, once its caller is identified.
   * @param isRepeated true if the request was counted before, and is being tried again
   */
  onRequest(isRepeated = false): void {
    this.use = undefined;
    const use = this.connectionUse;
    if (!isRepeated) {
      use.meter.requests.total++;
      this.weight += this.meters.scopes.sample();
    }
    this.hasSubmitted = this.isWriteAdmitted = false;
    if (!use.isOverQuota) return;
    use.rejectedAtMs = undefined;
    this.isOverConnections();
  }

  /** False if onRequired and rejectionOfRead would do nothing, so the request's permissions need not be computed. */
  get usesNeeds(): boolean {
    return this.weight > 0 || this.use?.isOverQuota === true;
  }

  /** Attributes the request to the namespace or key prefix of its first permission that names one. */
  onRequired(needs: readonly (RequiredPermission | undefined)[]): void {
    for (let at = 0; this.weight > 0 && at < needs.length; at++) {
      const meter = this.meters.scopes.of(needs[at]);
      if (!meter) continue;
      meter.requests.total += this.weight;
      this.weight = 0;
    }
  }

  /**
   * Returns the error for a read on a connection over the quota. The permissions tell a read from a heartbeat or a
   * delete, which may read first. Logins and status requests name no data, and are served.
   */
  rejectionOfRead(needs: readonly RequiredPermission[]): QuorateError | undefined {
    if (!this.use?.isOverQuota || this.hasSubmitted) return undefined;
    const verbs = needs.flatMap((each) => ('verb' in each ? each.verb : []));
    const isRead = verbs.length > 0 && verbs.every((verb) => verb === 'read' || verb === 'secrets');
    const rejection = isRead ? this.connectionRejection() : undefined;
    return rejection && rejectionError(rejection);
  }

  /** @throws QuorateError QUOTA_EXCEEDED if the user may not open another watch */
  checkWatch(): void {
    const { quota, meter } = this;
    if (!quota) return;
    const isFull = meter.watches >= (quota.limits.watches ?? Number.POSITIVE_INFINITY);
    const rejection = this.connectionRejection() ?? (isFull && quotaExceeded(quota, 'watches', meter.watches, here));
    if (rejection) throw rejectionError(rejection);
  }

  /** True if the user has as many watches as it may have even when they are accepted beyond its quota. */
  get isAtWatchCeiling(): boolean {
    const limit = this.quota?.limits.watches;
    return limit !== undefined && this.meter.watches >= countCeiling(limit);
  }

  /** True if a quota has recently rejected one of the user's requests, so that the next one may be a retry. */
  get wasRejected(): boolean {
    return this.caller.machine.quotas.size > 0 && performance.now() - this.meter.rejectedAtMs < earlyCheckMs;
  }

  /** See RejectionDelays.add. */
  delayRejection(requestBytes: number, deadlineMs: number, send: () => void): boolean {
    return this.meters.delays.add(this.connectionUse, requestBytes, deadlineMs, send);
  }

  /** Charges a command to the user's write rate, or returns the error to reject it with. */
  chargeWrite(command: Command): QuorateError | undefined {
    this.hasSubmitted = true;
    if (this.weight > 0) this.onRequired([this.caller.machine.permissionFor(command)]);
    const cost = this.isKeepAlive ? 0 : writeCostOf(command);
    const quota = cost > 0 ? this.quota : undefined;
    // A txn that is larger than the bucket borrows from the following seconds. ZooKeeper's batches can be split instead.
    const mayBorrow = command.kind !== 'znodeWrite' || command.transactions.length === 1;
    const rejection = quota && this.takeTokens(quota, cost, mayBorrow);
    if (rejection) return rejectionError(rejection);
    this.meter.writes.total += cost;
    this.isWriteAdmitted ||= cost > 0;
    return undefined;
  }

  /**
   * Charges an encoded bulk packet. Operations over the quota are replaced by their errors, because each is numbered in
   * its stream.
   * @returns the packet, and how long to pause the stream so that the next packet is likely to fit
   */
  chargePacket(packet: Uint8Array): { readonly packet: Uint8Array; readonly pauseMs: number } {
    const { quota, meter } = this;
    const perSecond = quota?.limits.writesPerSecond;
    const isLimited = quota !== undefined && (perSecond !== undefined || this.connectionUse.isOverQuota);
    const command = isLimited ? decodeCommand(packet).command : undefined;
    if (!isLimited || command?.kind !== 'bulk') {
      meter.writes.total += writesOf(packet);
      return { packet, pauseMs: 0 };
    }
    let rejection: ErrorResult | undefined;
    const operations = command.operations.map((operation): BulkOperation => {
      if (operation.kind === 'error' || writeCostOf(operation) === 0) return operation;
      rejection ??= this.takeTokens(quota, 1, false);
      if (!rejection) meter.writes.total++;
      return rejection ?? operation;
    });
    const refillMs = perSecond ? meter.bucket.msUntil(limits.bulkOperations, perSecond) : 0;
    const pauseMs = rejection ? maxBulkPauseMs : writeCostOf(command) > 0 ? Math.min(refillMs, maxBulkPauseMs) : 0;
    return { packet: rejection ? encodeCommand({ ...command, operations }, '') : packet, pauseMs };
  }

  private takeTokens(quota: TenantQuota, cost: number, mayBorrow: boolean): ErrorResult | undefined {
    const rejection = this.isWriteAdmitted ? undefined : this.connectionRejection();
    const perSecond = quota.limits.writesPerSecond;
    if (rejection || perSecond === undefined) return rejection;
    const { bucket } = this.meter;
    const needed = mayBorrow ? Math.max(1, Math.min(cost, perSecond)) : cost;
    if (bucket.available(perSecond, performance.now()) < needed && !this.isWriteAdmitted)
      return tooManyWrites(quota, perSecond > 0 ? Math.max(1, bucket.msUntil(needed, perSecond)) : undefined);
    bucket.take(cost);
    return undefined;
  }

  /** Admits the connection if the quota has room for it by now. */
  private isOverConnections(): boolean {
    const use = this.connectionUse;
    if (!use.isOverQuota) return false;
    if (use.meter.connections < (this.quota?.limits.connections ?? Number.POSITIVE_INFINITY)) use.admit();
    return use.isOverQuota;
  }

  private connectionRejection(): ErrorResult | undefined {
    if (!this.isOverConnections()) return undefined;
    const use = this.connectionUse;
    use.rejectedAtMs = performance.now();
    this.meters.surplus.add(use);
    const quota = present(this.quota, 'a connection is over a quota');
    return quotaExceeded(quota, 'connections', use.meter.connections, here);
  }
}

const here = message('onThisMember');

function tooManyWrites(quota: TenantQuota, retryAfterMs: number | undefined): ErrorResult {
  const { scope, name } = quota;
  const max = String(quota.limits.writesPerSecond);
  const retry = retryAfterMs === undefined ? '' : `retry in ${retryAfterMs} ms and write less often, or `;
  return failure(
    'QUOTA_EXCEEDED',
    verbatim(
      `quota exceeded: the writesPerSecond quota of ${quotaOwnerText(quota)} is ${max} on each member: ${retry}ask an administrator to raise the quota`,
    ),
    {
      scope,
      name,
      resource: 'writesPerSecond',
      max,
      used: max,
      ...(retryAfterMs !== undefined && { retryAfterMs: String(retryAfterMs) }),
    },
  );
}
