/** Reports who follows which documents on this member, including the readers that no release can select. */
import { type Key, revision } from '../../../base/ids.js';
import { limits } from '../../../base/limits.js';
import { prefixRange, RESERVED_ROOT, TO_THE_END } from '../../../base/ranges.js';
import { CONFIG_ROOT, configKey, configPrefix, parseConfigKey } from '../../../core/model/config-keys.js';
import { bakeOnlyLabel, type Consumer, consumerName } from '../../../core/model/consumer.js';
import { RELEASE_ROOT } from '../../../core/model/releases/release.js';
import type { Replica } from '../../../replica/types.js';
import { isDocumentSubscription } from '../../../replica/watch/subscriptions.js';
import type { KeyRange } from '../../../replica/watch/types.js';
import { inTurns } from '../../releases/in-turns.js';
import { listedScopes } from '../polling/poller-rows.js';
import type { Pollers } from '../polling/pollers.js';

export interface ReadersQuery {
  /** Empty for all namespaces. */
  readonly namespace: string;
  /** Default: all documents that exist. */
  readonly keys?: readonly string[] | undefined;
  /** Includes the consumers that have ended, and may be jobs between their runs. */
  readonly withEnded?: boolean | undefined;
}

export interface Reader {
  /**
   * - `consumer`: a release can select it as a canary.
   * - `sync`: it passes documents on to many programs at once, so only the bake step selects it.
   * - `anonymous`: it has no consumer identity, and gets only stable versions.
   */
  readonly kind: 'consumer' | 'sync' | 'anonymous';
  readonly name: string;
  readonly namespace: string;
  /** For a sync, the namespace in which its programs are registered. */
  readonly servesNamespace?: string | undefined;
}

export interface LocalReaders {
  /** Most readers share their list of keys with others, so `keys` is an index into `keyLists`. */
  readonly readers: (Reader & { readonly keys: number })[];
  readonly keyLists: string[][];
  readonly truncated: boolean;
}

type Host = Pick<Replica, 'machine' | 'hub' | 'subscribers'>;
type Following = Reader & { readonly selects: (key: string) => boolean };

const pairsPerRead = 256;

export async function localReaders(host: Host, pollers: Pollers, query: ReadersQuery): Promise<LocalReaders> {
  const { documents, more } = documentsOf(host, query);
  const readers: LocalReaders['readers'] = [];
  const keyLists: string[][] = [];
  const listAt = new Map<string, number>();
  let [pairs, characters] = [0, 0];
  const isFull = () => pairs > limits.surveyedPairs || characters > limits.candidateCharacters;
  const sizeOf = ({ namespace }: Reader) => documents.get(namespace)?.length ?? 0;
  const visit = ({ selects, ...reader }: Following): void => {
    pairs += sizeOf(reader);
    const keys = isFull() ? [] : (documents.get(reader.namespace)?.filter(selects) ?? []);
    if (keys.length === 0) return;
    const text = keys.join();
    if (!listAt.has(text)) {
      listAt.set(text, keyLists.push(keys) - 1);
      characters += text.length;
    }
    const row = { ...reader, keys: listAt.get(text) ?? 0 };
    characters += JSON.stringify(row).length;
    readers.push(row);
  };
  const all = [
    ...subscribed(host, pollers),
    ...keyWatchers(host, [...documents.keys()]),
    ...(query.withEnded ? ended(host) : []),
  ];
  await inTurns(all, visit, (reader) => 1 + (isFull() ? 0 : sizeOf(reader) / pairsPerRead));
  return { readers, keyLists, truncated: more || isFull() };
}

/** Returns the keys by namespace. */
function documentsOf({ machine }: Host, { namespace, keys }: ReadersQuery) {
  if (keys) return { documents: new Map([[namespace, [...keys]]]), more: false };
  const range = prefixRange(namespace === '' ? (CONFIG_ROOT as Key) : configPrefix(namespace, ''));
  const found = machine.keysAt({ ...range, revision: revision(0), limit: limits.surveyedDocuments });
  const documents = new Map<string, string[]>();
  for (const name of found.keys.flatMap((key) => parseConfigKey(key) ?? []))
    if (!documents.get(name.namespace)?.push(name.key)) documents.set(name.namespace, [name.key]);
  return { documents, more: found.more };
}

function* subscribed({ subscribers }: Host, pollers: Pollers): Generator<Following> {
  for (const { subject, name, address } of [...subscribers.all].filter(isDocumentSubscription)) {
    const { namespace, selects, consumer, reports } = subject;
    if (reports?.leaving || reports?.exit) continue;
    // Quorate's clients name their watches `{host}:{pid}:…`.
    const process = /^([^:]+):\d+:/.exec(name)?.[1];
    const anonymous = { kind: 'anonymous', name: process ? `${process} (${address})` : address } as const;
    yield { namespace, selects, ...(consumer ? identityOf(consumer) : anonymous) };
  }
  for (const { namespace, selects, consumer } of listedScopes(pollers))
    if (consumer) yield { namespace, selects, ...identityOf(consumer) };
}

function* ended({ subscribers }: Host): Generator<Following> {
  for (const { subject } of subscribers.all.exits) {
    const { namespace, selects, consumer } = subject;
    const identity = consumer?.instance === '' ? identityOf(consumer) : undefined;
    if (identity?.kind === 'consumer') yield { namespace, selects, ...identity };
  }
}

function identityOf(consumer: Consumer): Omit<Reader, 'namespace'> {
  const servesNamespace = consumer.labels[bakeOnlyLabel];
  return { kind: servesNamespace === undefined ? 'consumer' : 'sync', name: consumerName(consumer), servesNamespace };
}

/** Finds the watches of the documents' raw keys, as etcd's clients and long polls without a consumer identity have. */
function* keyWatchers({ hub }: Host, namespaces: readonly string[]): Generator<Following> {
  const seen = new Set<string>();
  const all = prefixRange(CONFIG_ROOT as Key);
  for (const { ranges, address } of hub.clientWatches()) {
    // Only a consumer follows the release records. A range that starts outside the reserved keys does not show them.
    if (ranges.some(({ key }) => key.startsWith(RELEASE_ROOT))) continue;
    for (const range of ranges.filter((each) => each.key.startsWith(RESERVED_ROOT) && overlaps(each, all))) {
      const id = JSON.stringify([address, range]);
      if (seen.has(id)) continue;
      seen.add(id);
      const own = parseConfigKey(range.key)?.namespace;
      const isWithin = own !== undefined && (range.end === undefined || range.end.startsWith(CONFIG_ROOT + own));
      for (const namespace of isWithin ? [own] : namespaces) {
        const selects = (name: string) => {
          const key = configKey(namespace, name);
          return overlaps(range, { key, end: `${key}\0` });
        };
        yield { kind: 'anonymous', name: address, namespace, selects };
      }
    }
  }
}

function overlaps({ key, end }: KeyRange, other: { readonly key: string; readonly end: string }): boolean {
  return key < other.end && (end === undefined ? key >= other.key : end === TO_THE_END || end > other.key);
}
