/** Dumps all data of a cluster in the recorded format. */
import { createHash } from 'node:crypto';
import { status as Code } from '@grpc/grpc-js';
import { isRecord } from './difference.js';
import type { Raw } from './raw.js';

/** The etcd range that covers all keys. */
const everything = { key: Buffer.of(0), range_end: Buffer.of(0) };
/** Longer values are compared by their hash. */
const maxBytes = 80;

interface WireKey {
  readonly key: Buffer;
  readonly value: Buffer;
  readonly create_revision: string;
  readonly mod_revision: string;
  readonly version: string;
  readonly lease: string;
}
interface RangeResponse {
  readonly header: { readonly revision: string };
  readonly kvs: readonly WireKey[];
}
interface WatchResponse {
  readonly events: readonly { readonly type: string; readonly kv: WireKey }[];
}

/** Key, value, create revision, mod revision, version and lease. */
type Key = readonly [string, string, number, number, number, string];
/** The event type, followed by the fields of Key. */
export type Event = readonly [string, ...Key];

export interface Lease {
  readonly granted: number;
  readonly left: number;
  readonly keys: readonly string[];
}

export interface Dump {
  readonly revision: number;
  readonly compacted: number;
  readonly keys: readonly Key[];
  /** The keys at two older revisions. */
  readonly old: Readonly<Record<string, readonly Key[]>>;
  readonly history: readonly Event[];
  readonly leases: Readonly<Record<string, Lease>>;
  readonly members: readonly unknown[];
  readonly documents: Readonly<Record<string, unknown>>;
  readonly services: Readonly<Record<string, unknown>>;
}

export async function dump(raw: Raw): Promise<Dump> {
  const all = await raw.callWithRetry<RangeResponse>('etcdserverpb.KV/Range', everything);
  const status = await raw.callWithRetry<{ compacted_revision: string }>('quorate.v1.ClusterService/Status');
  const revision = Number(all.header.revision);
  const compacted = await compactedAnywhere(raw, Number(status.compacted_revision), revision);
  const keys = all.kvs.map(keyOf);
  const old: Record<string, Key[]> = {};
  for (const at of [Math.min(compacted + 1, revision), Math.floor((compacted + revision) / 2)]) {
    const { kvs } = await raw.callWithRetry<RangeResponse>('etcdserverpb.KV/Range', { ...everything, revision: at });
    old[at] = kvs.map(keyOf);
  }
  return {
    ...{ revision, compacted, keys, old },
    history: await historyOf(raw, compacted + 1, revision),
    leases: await leasesOf(raw),
    members: await membersOf(raw),
    documents: await documentsOf(raw, keys),
    services: await servicesOf(raw, keys),
  };
}

/** A removed namespace is compacted ahead of the cluster, and that limits the reads of all keys. */
async function compactedAnywhere(raw: Raw, compacted: number, revision: number): Promise<number> {
  const isReadable = (at: number) =>
    raw.callWithRetry('etcdserverpb.KV/Range', { ...everything, revision: at, count_only: true }).then(
      () => true,
      (error: unknown) => (isRecord(error) && error.code === Code.OUT_OF_RANGE ? false : Promise.reject(error)),
    );
  if (compacted >= revision || (await isReadable(compacted + 1))) return compacted;
  let [unreadable, readable] = [compacted + 1, revision];
  while (readable - unreadable > 1) {
    const middle = Math.floor((unreadable + readable) / 2);
    if (await isReadable(middle)) readable = middle;
    else unreadable = middle;
  }
  return readable;
}

/** Returns the events of the revisions `from` to `to`, as reported by a watch. */
export async function historyOf(raw: Raw, from: number, to: number): Promise<Event[]> {
  if (from > to) return [];
  const responses = await raw.stream<WatchResponse>(
    'etcdserverpb.Watch/Watch',
    { create_request: { ...everything, start_revision: from } },
    (all) => all.at(-1)?.events.some(({ kv }) => Number(kv.mod_revision) >= to) ?? false,
  );
  const events = responses.flatMap((response) => response.events).filter(({ kv }) => Number(kv.mod_revision) <= to);
  return events.map(({ type, kv }) => [type, ...keyOf(kv)]);
}

async function leasesOf(raw: Raw): Promise<Record<string, Lease>> {
  const found: Record<string, Lease> = {};
  const { leases } = await raw.callWithRetry<{ leases: { ID: string }[] }>('etcdserverpb.Lease/LeaseLeases');
  for (const { ID } of leases) {
    const { grantedTTL, TTL, keys } = await raw.callWithRetry<{ grantedTTL: string; TTL: string; keys: Buffer[] }>(
      'etcdserverpb.Lease/LeaseTimeToLive',
      { ID, keys: true },
    );
    found[ID] = { granted: Number(grantedTTL), left: Number(TTL), keys: keys.map(textOf) };
  }
  return found;
}

async function membersOf(raw: Raw): Promise<unknown[]> {
  const { members } = await raw.callWithRetry<{ members: { name: string }[] }>('quorate.v1.ClusterService/ListMembers');
  return members.sort((a, b) => (a.name < b.name ? -1 : 1));
}

async function documentsOf(raw: Raw, keys: readonly Key[]): Promise<Record<string, unknown>> {
  const found: Record<string, unknown> = {};
  for (const name of namesIn(keys, /^\/quorate\/history\/([^/]+\/.+)\/\d{10}$/)) {
    const [namespace, key] = splitName(name);
    const { versions } = await raw.callWithRetry<{ versions: unknown }>('quorate.v1.ConfigService/History', {
      namespace,
      key,
    });
    found[name] = readable(versions);
  }
  return found;
}

async function servicesOf(raw: Raw, keys: readonly Key[]): Promise<Record<string, unknown>> {
  const found: Record<string, unknown> = {};
  for (const each of namesIn(keys, /^\/quorate\/(?:registry|service|guard)\/([^/]+\/[^/]+)/)) {
    const [namespace, service] = splitName(each);
    const { settings, statuses, healths } = await raw.callWithRetry<
      Record<'settings' | 'statuses' | 'healths', unknown>
    >('quorate.v1.RegistryService/GetService', { namespace, name: service });
    const { instances } = await raw.callWithRetry<{ instances: unknown }>('quorate.v1.RegistryService/ListInstances', {
      ...{ namespace, service },
    });
    found[each] = readable({ settings, statuses, healths, instances });
  }
  return found;
}

function namesIn(keys: readonly Key[], pattern: RegExp): Set<string> {
  return new Set(keys.flatMap(([key]) => pattern.exec(key)?.[1] ?? []));
}

/** Splits a name such as `prod/db/url` into the namespace `prod` and the key `db/url`. */
function splitName(name: string): [string, string] {
  const slash = name.indexOf('/');
  return [name.slice(0, slash), name.slice(slash + 1)];
}

function keyOf({ key, value, create_revision, mod_revision, version, lease }: WireKey): Key {
  return [textOf(key), textOf(value), Number(create_revision), Number(mod_revision), Number(version), lease];
}

function textOf(bytes: Buffer): string {
  const plain = bytes.toString();
  if (bytes.length <= maxBytes && Buffer.from(plain).equals(bytes)) return plain;
  return `${bytes.length} bytes ${createHash('sha256').update(bytes).digest('hex').slice(0, 24)}`;
}

/** Converts a message to JSON, with bytes as text. */
function readable(message: unknown): unknown {
  const replacer = (_key: string, value: unknown) =>
    isRecord(value) && value.type === 'Buffer' && Array.isArray(value.data) ? textOf(Buffer.from(value.data)) : value;
  return JSON.parse(JSON.stringify(message, replacer));
}
