/** Converts between etcd's permissions and grants of kind `key`. */
import { keyBytes, keyOf } from '../../base/ids.js';
import { upperBound } from '../../base/ranges.js';
import { type Grant, type NamedGrant, need } from './grant.js';

interface Permission {
  readonly permType: number;
  readonly key: Buffer;
  readonly range_end: Buffer;
}

const typeOfVerb = { read: 0, write: 1, readwrite: 2 } as const;
const verbOfType = ['read', 'write', 'readwrite'] as const;

/** Converts an etcd permission to a grant. Returns undefined if it has no key, an empty range or an unknown type. */
export function grantOf({ permType, key: start, range_end }: Permission): NamedGrant | undefined {
  const [verb, key, end] = [verbOfType[permType], keyOf(start), keyOf(range_end) || undefined];
  return verb && key !== '' && upperBound(key, end) > key ? need.keys(verb, key, end) : undefined;
}

/** Returns the permissions sorted by key. Grants of other kinds have no equivalent in etcd's API and are omitted. */
export function permissionsOf(grants: readonly Grant[]) {
  return grants
    .flatMap((grant) => {
      if (grant.kind !== 'key' || (grant.verb !== 'read' && grant.verb !== 'write' && grant.verb !== 'readwrite'))
        return [];
      const { verb, key, end } = grant;
      return [
        { permType: typeOfVerb[verb], key: keyBytes(key), ...(end !== undefined && { range_end: keyBytes(end) }) },
      ];
    })
    .sort((a, b) => Buffer.compare(a.key, b.key));
}

/** The permission that etcd reports for the root role. */
export const rootPermission = { permType: typeOfVerb.readwrite, range_end: Buffer.of(0) };
