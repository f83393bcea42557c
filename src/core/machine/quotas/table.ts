/** The tenant quotas, and the limits and usage that apply to each owner. Stored outside the key space, like users. */
import { ANONYMOUS, MEMBER, type Principal } from '../../../base/ids.js';
import { amountsOf, isStorageScope, type QuotaLimits, type QuotaTarget } from '../../../base/quotas/quotas.js';
import type { TenantQuota } from '../../model/quota.js';
import { RecordMap } from '../auth/record-map.js';
import type { AuthTable } from '../auth/table.js';
import type { ProposalTable } from '../config/proposal-table.js';
import type { Journal } from '../kv/journal.js';
import type { LeaseTable } from '../leases/leases.js';
import { locationOfTarget, RAW_KEYS } from './key-location.js';
import type { StorageUsageView } from './storage-usage.js';
import type { UsageTable } from './usage-table.js';

/** An owner of storage with the limits that apply to it, including defaults. */
export interface StorageAccount extends TenantQuota {
  readonly usage: StorageUsageView;
}

export interface UserUsage {
  readonly leases: number;
  readonly sessions: number;
  readonly proposals: number;
}

const anonymous: QuotaTarget = { scope: 'anonymous', name: '' };
const defaultUser: QuotaTarget = { scope: 'default-user', name: '' };
const defaultNamespace: QuotaTarget = { scope: 'default-namespace', name: '' };

export class QuotaTable {
  private readonly records: RecordMap<TenantQuota>;
  /** The quotas of prefixes, by `{namespace}/{prefix}` as the usage table spells them. */
  private readonly byPrefix = new Map<string, TenantQuota>();
  private storageQuotas = 0;

  constructor(
    journal: Journal,
    private readonly auth: AuthTable,
    private readonly usage: UsageTable,
    private readonly leases: LeaseTable,
    private readonly proposals: ProposalTable,
  ) {
    this.records = new RecordMap<TenantQuota>(journal, 'quota/', (before, after) => this.onChange(before, after));
  }

  get size(): number {
    return this.records.size;
  }

  /** False if no namespace or prefix has a quota. Writes then skip all checks. */
  get limitsStorage(): boolean {
    return this.storageQuotas > 0;
  }

  get(target: QuotaTarget): TenantQuota | undefined {
    return this.records.get(nameOf(target));
  }

  /** Returns the quotas as they were set, sorted by scope and name. */
  all(): TenantQuota[] {
    return this.records.all();
  }

  set({ scope, name }: QuotaTarget, limits: QuotaLimits): void {
    this.records.set(nameOf({ scope, name }), { scope, name, limits: amountsOf(limits) });
  }

  delete(target: QuotaTarget): void {
    this.records.delete(nameOf(target));
  }

  /** Restores a record from a snapshot. Ignores records that are not quotas. */
  load(name: string, json: string): void {
    this.records.load(name, json);
  }

  /** Returns the id that a caller's usage counts toward: its user's, also for a token, or ANONYMOUS or MEMBER. */
  userOf(principal: Principal): Principal {
    return principal === MEMBER ? MEMBER : (this.auth.holderOf(principal)?.user.id ?? ANONYMOUS);
  }

  /** Members and administrators are exempt from all quotas. While authentication is disabled, no caller is. */
  isExempt(principal: Principal, wallMs: number): boolean {
    return principal === MEMBER || (this.auth.enabled && this.auth.permissionsOf(principal, wallMs)?.isAdmin === true);
  }

  /**
   * Returns the limits of a caller's user, including defaults, or undefined if none can apply. While authentication is
   * disabled, the default does not apply to anonymous callers, because that would be every client together.
   */
  ofCaller(principal: Principal, wallMs: number): TenantQuota | undefined {
    if (this.size === this.storageQuotas || this.isExempt(principal, wallMs)) return undefined;
    const user = this.auth.holderOf(principal)?.user;
    const target: QuotaTarget = user ? { scope: 'user', name: user.name } : anonymous;
    return this.withDefault(target, user || this.auth.enabled ? defaultUser : undefined);
  }

  /** @param user a user's id, or ANONYMOUS */
  usageOfUser(user: Principal): UserUsage {
    return { ...this.leases.countOf(user), proposals: this.proposals.openCountOf(user) };
  }

  /** Returns the usage of a namespace, or of a prefix that has a quota. */
  usageOfStorage(target: QuotaTarget): StorageUsageView {
    const { namespace, prefix } = locationOfTarget(target);
    return this.usage.of(namespace, prefix);
  }

  /** Returns the accounts that a name is charged to, widest first. See Place. */
  accountsOf(namespace: string, name: string): StorageAccount[] {
    const whole = namespace === RAW_KEYS ? undefined : this.accountOfNamespace(namespace);
    const accounts = whole ? [whole] : [];
    this.usage.eachTracked(namespace, name, (prefix, usage) => {
      const quota = this.byPrefix.get(`${namespace}/${prefix}`);
      if (quota) accounts.push({ scope: quota.scope, name: quota.name, limits: quota.limits, usage });
    });
    return accounts;
  }

  /** Returns every prefix with a quota, and every namespace in use to which a quota applies. */
  storageAccounts(): StorageAccount[] {
    if (!this.limitsStorage) return [];
    const namespaces = [...this.usage.namespaces.keys()].flatMap((name) => this.accountOfNamespace(name) ?? []);
    const prefixes = [...this.byPrefix.values()].map((quota) => ({ ...quota, usage: this.usageOfStorage(quota) }));
    return [...namespaces, ...prefixes];
  }

  private accountOfNamespace(name: string): StorageAccount | undefined {
    const quota = this.withDefault({ scope: 'namespace', name }, defaultNamespace);
    return quota && { ...quota, usage: this.usage.of(name, '') };
  }

  private withDefault(target: QuotaTarget, fallback: QuotaTarget | undefined): TenantQuota | undefined {
    const own = this.get(target);
    const shared = fallback && this.get(fallback);
    return shared ? { ...target, limits: { ...shared.limits, ...own?.limits } } : own;
  }

  private onChange(before: TenantQuota | undefined, after: TenantQuota | undefined): void {
    const quota = after ?? before;
    if (!quota || !isStorageScope(quota.scope)) return;
    this.storageQuotas += (after ? 1 : 0) - (before ? 1 : 0);
    const { namespace, prefix } = locationOfTarget(quota);
    // The usage table always counts whole namespaces.
    if (quota.scope !== 'prefix' && prefix === '') return;
    this.usage.track(namespace, prefix, after !== undefined);
    if (after) this.byPrefix.set(`${namespace}/${prefix}`, after);
    else this.byPrefix.delete(`${namespace}/${prefix}`);
  }
}

function nameOf({ scope, name }: QuotaTarget): string {
  return `${scope}/${name}`;
}
