/**
 * Checks what a command would add against the tenant quotas. A command checks before it changes anything, so a
 * rejected one has no effect. Deletes earn no credit, because the deleted data stays in the history until a compaction.
 */
import type { Key, Principal } from '../../../base/ids.js';
import { parseObject } from '../../../base/json/json-object.js';
import { message } from '../../model/messages/message.js';
import type { Parts } from '../parts.js';
import { replaySince } from '../replay-levels.js';
import type { ErrorResult, InstanceWrite } from '../types.js';
import { bytesCeiling, countCeiling, isUnderPressure, OVERDRAFT_FACTOR } from './ceilings.js';
import { quotaExceeded } from './errors.js';
import { locationOf } from './key-location.js';
import { bytesOfVersion } from './storage-usage.js';
import type { StorageAccount, UserUsage } from './table.js';

/** Above this size, rewriting an instance counts as growth, because a loop would quickly fill the disk with history. */
const LARGE_INSTANCE_BYTES = 4_096;
/** Up to this size, an instance may grow by small steps even at a quota's ceiling. */
const SMALL_INSTANCE_BYTES = 1_024;
/** An instance may grow by this much without counting as growth, such as by a longer address or status. */
const INSTANCE_SLACK_BYTES = 64;

interface Added {
  readonly account: StorageAccount;
  bytes: number;
  documents: number;
  instances: number;
}

interface Overdraft {
  readonly account: StorageAccount;
  bytes: number;
}

/** Returns an empty demand, or undefined if no storage quota can apply to the caller. */
export function demandOf(parts: Parts, principal = parts.principal): StorageDemand | undefined {
  const { quotas } = parts;
  return quotas.limitsStorage && !quotas.isExempt(principal, parts.wallMs) ? new StorageDemand(parts) : undefined;
}

/** The storage that one command would add to each account. */
export class StorageDemand {
  /** In the order in which the command first charged each account, so that all members report the same one. */
  private readonly added = new Map<string, Added>();
  private readonly overdrafts = new Map<string, Overdraft>();

  /** @param countsServices if true, the old revisions of services count against the byte quotas too */
  constructor(
    private readonly parts: Parts,
    private readonly countsServices = parts.level < replaySince.tenantHistory,
  ) {}

  /** @param isIndirect if true, the put is charged only to accounts that the command has charged already */
  put(key: Key, valueBytes: number, isIndirect = false): this {
    const { kind } = locationOf(key);
    const isNew = !this.parts.keys.index.get(key)?.live;
    for (const added of this.addedTo(key, isIndirect)) {
      added.bytes += bytesOfVersion(key, valueBytes);
      if (isNew && kind === 'document') added.documents++;
      if (isNew && kind === 'instance') added.instances++;
    }
    return this;
  }

  /** Charges bytes that belong to a key but are stored elsewhere. */
  attach(key: Key, bytes: number): void {
    for (const added of this.addedTo(key, false)) added.bytes += bytes;
  }

  /** Charges growth that is accepted at a full quota, until the lasting data reaches the quota's ceiling. */
  overdraw(key: Key, bytes: number): this {
    if (this.parts.level < replaySince.quotaCeilings) return this;
    const { namespace, name } = locationOf(key);
    for (const account of this.parts.quotas.accountsOf(namespace, name)) {
      const id = `${account.scope}/${account.name}`;
      this.overdrafts.set(id, { account, bytes: bytes + (this.overdrafts.get(id)?.bytes ?? 0) });
    }
    return this;
  }

  /** Offsets a new document or instance against a live one that the same command deletes. */
  delete(key: Key): void {
    if (!this.parts.keys.index.get(key)?.live) return;
    const { kind } = locationOf(key);
    for (const added of this.addedTo(key, true)) {
      if (kind === 'document') added.documents--;
      if (kind === 'instance') added.instances--;
    }
  }

  /** @param bytesFactor multiplies the byte limits */
  check(bytesFactor = 1): ErrorResult | undefined {
    for (const { account, ...added } of this.added.values()) {
      const { limits, usage } = account;
      for (const resource of ['documents', 'instances'] as const)
        if (exceeds(usage[resource], added[resource], limits[resource]))
          return quotaExceeded(account, resource, usage[resource]);
      const used = this.countsServices ? usage.bytes : usage.chargedBytes;
      if (exceeds(used, added.bytes, limits.bytes && limits.bytes * bytesFactor))
        return bytesExceeded(account, used, added.bytes);
    }
    for (const { account, bytes } of this.overdrafts.values()) {
      const { limits, usage } = account;
      if (limits.bytes !== undefined && exceeds(usage.lastingBytes, bytes, bytesCeiling(limits.bytes)))
        return bytesExceeded(account, usage.lastingBytes, bytes);
    }
    return undefined;
  }

  private addedTo(key: Key, onlyCharged: boolean): Added[] {
    const { namespace, name } = locationOf(key);
    return this.parts.quotas.accountsOf(namespace, name).flatMap((account) => {
      const id = `${account.scope}/${account.name}`;
      if (!this.added.has(id) && !onlyCharged) this.added.set(id, { account, bytes: 0, documents: 0, instances: 0 });
      return this.added.get(id) ?? [];
    });
  }
}

function exceeds(used: number, added: number, max: number | undefined): boolean {
  return max !== undefined && added > 0 && used + added > max;
}

function bytesExceeded(account: StorageAccount, used: number, added: number): ErrorResult {
  const historyBytes = used - account.usage.liveBytes;
  return quotaExceeded(account, 'bytes', used, message('bytesNeeded', historyBytes, added));
}

/** Checks a command that writes one key. */
export function checkPutQuota(parts: Parts, key: Key, valueBytes: number): ErrorResult | undefined {
  return demandOf(parts)?.put(key, valueBytes).check();
}

/**
 * Checks writes that replace existing instances. A restarted service must be able to register again, so only large or
 * growing records are checked, and they may overdraw a byte quota.
 */
export function checkReplacementQuota(
  parts: Parts,
  instances: readonly Pick<InstanceWrite, 'key' | 'json'>[],
): ErrorResult | undefined {
  if (!demandOf(parts)) return undefined;
  const demand = new StorageDemand(parts, true);
  for (const { key, json } of instances) {
    const entry = parts.keys.index.get(key);
    if (!entry?.live) continue;
    if (json.length > Math.min(LARGE_INSTANCE_BYTES, entry.valueBytes + INSTANCE_SLACK_BYTES))
      demand.put(key, json.length);
    else if (json.length > SMALL_INSTANCE_BYTES && isUnderPressure(parts.quotas, key))
      demand.overdraw(key, growthOfFields(parts.keys.newest(entry).value, json));
  }
  return demand.check(OVERDRAFT_FACTOR);
}

/** Compares only the fields of the new registration, because the stored record also has those of the state machine. */
function growthOfFields(stored: Uint8Array, registration: Uint8Array): number {
  const [before, after] = [parseObject(stored) ?? {}, parseObject(registration) ?? {}];
  const sizeOf = (value: unknown): number => JSON.stringify(value ?? null).length;
  return Object.keys(after).reduce((sum, field) => sum + sizeOf(after[field]) - sizeOf(before[field]), 0);
}

/** Checks that the caller's user may have `added` more leases, sessions or open proposals. */
export function checkUserQuota(
  { quotas, principal: caller, wallMs }: Parts,
  resource: keyof UserUsage,
  added = 1,
  principal: Principal = caller,
): ErrorResult | undefined {
  const quota = quotas.ofCaller(principal, wallMs);
  if (quota?.limits[resource] === undefined) return undefined;
  const used = quotas.usageOfUser(quotas.userOf(principal))[resource];
  return exceeds(used, added, quota.limits[resource]) ? quotaExceeded(quota, resource, used) : undefined;
}

/** Checks leases that are granted at a full quota. */
export function checkLeaseCeiling({ quotas, principal, wallMs, level }: Parts, added: number): ErrorResult | undefined {
  const quota = level < replaySince.quotaCeilings ? undefined : quotas.ofCaller(principal, wallMs);
  if (quota?.limits.leases === undefined) return undefined;
  const used = quotas.usageOfUser(quotas.userOf(principal)).leases;
  return exceeds(used, added, countCeiling(quota.limits.leases)) ? quotaExceeded(quota, 'leases', used) : undefined;
}
