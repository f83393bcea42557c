/** Checks whether Consul's catalog matches its agent's local state. */
import { isDeepStrictEqual } from 'node:util';

type Fields = Readonly<Record<string, unknown>>;

/** Fields that only the catalog or only the agent has. */
const ignoredFields = new Set([
  'CreateIndex',
  'ModifyIndex',
  'RaftIndex',
  'Datacenter',
  'ContentHash',
  'PeerName',
  'Proxy',
  'Connect',
  'ServiceName',
  'ServiceTags',
]);
/** Services and checks that Consul servers add to the catalog themselves. */
const own = new Set(['consul', 'serfHealth']);

export async function agrees(read: (path: string) => Promise<unknown>, node: string): Promise<boolean> {
  const [services, checks, catalog, health] = await Promise.all(
    ['agent/services', 'agent/checks', `catalog/node/${node}`, `health/node/${node}`].map(read),
  );
  const known = (catalog as { readonly Services?: Record<string, Fields> } | null)?.Services ?? {};
  const states = Object.fromEntries((health as Fields[]).map((check) => [String(check.CheckID), check]));
  return hasAll(services as Record<string, Fields>, known) && hasAll(checks as Record<string, Fields>, states);
}

function hasAll(local: Readonly<Record<string, Fields>>, known: Readonly<Record<string, Fields>>): boolean {
  const names = Object.keys(known).filter((name) => !own.has(name));
  if (names.length !== Object.keys(local).length) return false;
  return names.every((name) => {
    const [before, after] = [local[name], known[name]];
    // With EnableTagOverride, the catalog keeps its own tags.
    const skipsTags = after?.EnableTagOverride === true;
    return before && after && isDeepStrictEqual(plain(before, skipsTags), plain(after, skipsTags));
  });
}

/** Drops empty fields, which the agent and the catalog represent differently. */
function plain(item: Fields, skipsTags: boolean): Fields {
  const isEmpty = (value: unknown) =>
    value === null || value === '' || value === 0 || (typeof value === 'object' && Object.keys(value).length === 0);
  return Object.fromEntries(
    Object.entries(item).filter(
      ([name, value]) => !ignoredFields.has(name) && !isEmpty(value) && !(skipsTags && name === 'Tags'),
    ),
  );
}
