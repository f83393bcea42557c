/** Manages the quotas of namespaces, key prefixes and users (see docs/operations/quotas.md). */
import { amountsOf, type QuotaLimits, type QuotaResource, type QuotaScope, quotaResources } from '../base/quotas.js';
import { type ChangeQuotaResponse, type ListQuotasResponse, quotaService } from '../wire/proto/gen/quorate.js';
import type { Connection } from './connection.js';
import type { CallOptions } from './options.js';

/** The owner of a quota. */
export interface QuotaOwner {
  readonly scope: QuotaScope;
  /** A namespace (`prod`), a part of one (`prod/web/`), a raw key prefix or a user name. Omit it for other scopes. */
  readonly name?: string | undefined;
}

/** A quota and its usage. */
export interface Quota {
  /** A `QuotaScope`, or a scope that a newer version has added. */
  readonly scope: string;
  readonly name: string;
  readonly limits: QuotaLimits;
  /** The usage of the resources that are counted for the whole cluster. Empty for a default quota. */
  readonly used: QuotaLimits;
}

/** The limits to change. `null` removes a limit, and an omitted limit keeps its value. */
export type QuotaChange = { readonly [Resource in QuotaResource]?: number | null | undefined };

/**
 * Manages the quotas of namespaces, key prefixes and users. Available as `quorate.quotas`. Requires the `admin`
 * permission.
 */
export class QuotasClient {
  /** @internal Created by `connect()`. */
  constructor(private readonly connection: Connection) {}

  /** Changes some limits of a quota, and returns the quota. Existing data is never deleted to fit. */
  async set({ scope, name }: QuotaOwner, change: QuotaChange, options?: CallOptions): Promise<Quota> {
    const limits = Object.fromEntries(quotaResources.map((resource) => [resource, change[resource] ?? undefined]));
    const unset = quotaResources.filter((resource) => change[resource] === null);
    const requestId = this.connection.nextRequestId();
    return this.connection.unary(procedures.set, { scope, name, limits, unset, requestId }, options);
  }

  /**
   * Removes a quota with all its limits.
   * @throws QuorateError QUOTA_NOT_FOUND
   */
  async remove({ scope, name }: QuotaOwner, options?: CallOptions): Promise<void> {
    await this.connection.unary(
      procedures.remove,
      { scope, name, requestId: this.connection.nextRequestId() },
      options,
    );
  }

  /** Lists the quotas with their usage, sorted by scope and name. */
  async list(options?: CallOptions): Promise<Quota[]> {
    return this.connection.unary(procedures.list, {}, options);
  }
}

function quotaOf({ quota }: Pick<ChangeQuotaResponse, 'quota'>): Quota {
  const { scope = '', name = '', limits, used } = quota ?? {};
  return { scope, name, limits: amountsOf(limits), used: amountsOf(used) };
}

const changedQuota = (response: ChangeQuotaResponse): Quota => quotaOf(response);

const procedures = {
  set: { method: quotaService.set, convert: changedQuota },
  remove: { method: quotaService.remove, convert: changedQuota },
  list: {
    method: quotaService.list,
    convert: ({ quotas }: ListQuotasResponse) => quotas.map((quota) => quotaOf({ quota })),
  },
};
