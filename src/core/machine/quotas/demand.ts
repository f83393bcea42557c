/**
 * Checks what a command would add against the tenant quotas. A command checks before it changes anything, so a
 * rejected one has no effect. Deletes earn no credit, because the deleted data stays in the history until a compaction.
 */
import type { Key, Principal } from '../../../base/ids.js';
import { type Message, message } from '../../model/messages/message.js';
import type { Parts } from '../parts.js';
import type { ErrorResult, InstanceWrite } from '../types.js';
import { quotaExceeded } from './errors.js';
import { placeOf } from './places.js';
import { bytesOfVersion, type StorageUsage } from './storage-usage.js';
import type { StorageAccount, UserUsage } from './table.js';

/** A write that may exceed a byte quota still stops at this multiple of it, or a loop of them would never stop. */
export const OVERDRAFT_FACTOR = 2;

/** Above this size, rewriting an instance counts as growth, because a loop would quickly fill the disk with history. */
const LARGE_INSTANCE_BYTES = 4_096;
/** An instance may grow by this much without counting as growth, such as by a longer address or status. */
const INSTANCE_SLACK_BYTES = 64;

interface Added {
  readonly account: StorageAccount;
  bytes: number;
  documents: number;
  instances: number;
}

/** Returns an empty demand, or undefined if no storage quota can apply to the caller. */
export function demandOf(parts: Parts, principal = parts.principal): Demand | undefined {
  const { quotas } = parts;
  return quotas.limitsStorage && !quotas.isExempt(principal, parts.wallMs) ? new Demand(parts) : undefined;
}

/** The storage that one command would add to each account. */
export class Demand {
  /** In the order in which the command first charged each account, so that all members report the same one. */
  private readonly added = new Map<string, Added>();

  constructor(private readonly parts: Parts) {}

  /** @param isIndirect if true, the put is charged only to accounts that the command has charged already */
  put(key: Key, valueBytes: number, isIndirect = false): this {
    const { kind } = placeOf(key);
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

  /** Offsets a new document or instance against a live one that the same command deletes. */
  delete(key: Key): void {
    if (!this.parts.keys.index.get(key)?.live) return;
    const { kind } = placeOf(key);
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
      if (exceeds(usage.bytes, added.bytes, limits.bytes && limits.bytes * bytesFactor))
        return quotaExceeded(account, 'bytes', usage.bytes, bytesDetail(usage, added.bytes));
    }
    return undefined;
  }

  private addedTo(key: Key, onlyCharged: boolean): Added[] {
    const { namespace, name } = placeOf(key);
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

function bytesDetail({ historyBytes }: Readonly<StorageUsage>, added: number): Message {
  return message('bytesNeeded', historyBytes, added);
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
  const demand = demandOf(parts);
  if (!demand) return undefined;
  for (const { key, json } of instances) {
    const entry = parts.keys.index.get(key);
    if (entry?.live && json.length > Math.min(LARGE_INSTANCE_BYTES, entry.valueBytes + INSTANCE_SLACK_BYTES))
      demand.put(key, json.length);
  }
  return demand.check(OVERDRAFT_FACTOR);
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
