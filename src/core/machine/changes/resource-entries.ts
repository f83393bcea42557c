/** Derives an entry from the states of a resource before and after a command. */
import type { QuotaResource } from '../../../base/quotas/quotas.js';
import type { FieldValue, LoggedResource, ResourceChange } from '../../model/change-entry.js';
import type { Grant } from '../../model/grant.js';

/** An entry stores the names of the fields that have changed, so these are part of its format. */
export type ResourceField =
  | QuotaResource
  | 'audience'
  | 'botSecret'
  | 'ca'
  | 'claims'
  | 'clientId'
  | 'clientSecret'
  | 'disableDeviceFlow'
  | 'enabled'
  | 'events'
  | 'expiresAtMs'
  | 'fingerprint'
  | 'format'
  | 'grants'
  | 'groupMap'
  | 'groupsClaim'
  | 'inCluster'
  | 'issuer'
  | 'keys'
  | 'masterKey'
  | 'maxLifetimeMs'
  | 'metadata'
  | 'namespaces'
  | 'password'
  | 'paused'
  | 'person'
  | 'protectThreshold'
  | 'roles'
  | 'saslPassword'
  | 'scopes'
  | 'secret'
  | 'sessionKey'
  | 'sessionLifetimeMs'
  | 'url'
  | 'weight';

type Fields = { readonly [Name in ResourceField]?: FieldValue };

export interface ResourceState {
  readonly resource: LoggedResource;
  /** Undefined if the resource does not exist. */
  readonly fields: Fields | undefined;
  /** Credentials and other values that are compared, but never stored. */
  readonly hidden?: Fields | undefined;
  readonly grants?: readonly Grant[] | undefined;
}

/** A user can have thousands of grants through its roles. */
const MAX_REVOKED = 100;

/** Returns undefined if nothing has changed. */
export function resourceEntry(before: ResourceState, after: ResourceState): ResourceChange | undefined {
  const fields = [
    ...differences(before.fields, after.fields),
    ...differences(before.hidden, after.hidden).map(
      (field) =>
        ({ name: field.name, before: Boolean(field.before), after: Boolean(field.after), hidden: true }) as const,
    ),
  ];
  if (fields.length === 0 && !before.fields === !after.fields) return undefined;
  const revoked = without(before.grants ?? [], after.grants ?? []).slice(0, MAX_REVOKED);
  const action = !before.fields ? 'added' : after.fields ? 'changed' : 'removed';
  return { ...after.resource, action, fields, revoked: revoked.length > 0 ? revoked : undefined };
}

function differences(from: Readonly<Record<string, FieldValue>> = {}, to: typeof from = {}): ResourceChange['fields'] {
  return Object.keys({ ...from, ...to })
    .sort()
    .map((name) => ({ name, before: ownPart(from[name], to[name]), after: ownPart(to[name], from[name]) }))
    .filter(({ before, after }) => before !== after);
}

/** Leaves out the items that the other list has too. An empty text or list counts as not set. */
function ownPart(value: FieldValue, other: FieldValue): FieldValue {
  if (typeof value !== 'object') return value === '' ? undefined : value;
  const items = typeof other === 'object' ? without(value, other) : value;
  return items.length > 0 ? items : undefined;
}

function without<T>(items: readonly T[], others: readonly T[]): T[] {
  const known = new Set(others.map((each) => JSON.stringify(each)));
  return items.filter((each) => !known.has(JSON.stringify(each)));
}
