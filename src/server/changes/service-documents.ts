/** Finds out which of the recently changed documents a service reads. Only the members that serve its programs know. */
import { limits } from '../../base/limits.js';
import { type ChangeEntry, keysOfEntry } from '../../core/model/change-entry.js';
import { need } from '../../core/model/grant.js';
import { splitQuotaName } from '../../core/model/quota.js';
import type { Replica } from '../../replica/types.js';
import { idOf, type ServiceReader, servicesOf } from '../../replica/watch/former-readers.js';
import { isDocumentSubscription, readersOf } from '../../replica/watch/subscriptions.js';
import type { Pollers } from '../config/polling/pollers.js';
import { PeerQuerier } from '../peer-query/peer-querier.js';
import { mayHaveClients } from '../peer-query/unresponsive-members.js';
import type { ServiceName } from '../registry/indexed-service.js';
import { revokes } from './reach.js';
import { scan } from './scan.js';

export interface ServiceDocumentsQuery {
  readonly services: readonly ServiceName[];
  /** Only documents that have changed since then. */
  readonly sinceMs: number;
}

/** How an entry concerns a service. See CandidateChange. */
export type Relation = 'service' | 'reads' | 'name' | 'quota' | 'access';

export interface Relations {
  /** @param at the service's position in the query */
  of(at: number, entry: ChangeEntry): Relation | undefined;
  /** The scopes in which the change log has all related entries. */
  readonly scopes: readonly string[];
  readonly silent: string[];
}

/** Returns the full names of each service's documents, as far as this member knows. */
export async function localServiceDocuments(
  replica: Pick<Replica, 'machine' | 'subscribers'>,
  pollers: Pollers,
  { services, sinceMs }: ServiceDocumentsQuery,
): Promise<string[][]> {
  const aliases = services.map(({ namespace, service }) => [`${namespace}/${service}`, `/${service.toLowerCase()}`]);
  const readers = await readersAmong(replica, pollers, new Set(aliases.flat()));
  const changed = new Map(readers.map(({ namespace }) => [namespace, new Set<string>()]));
  await scan(readers.length > 0 ? replica.machine.changeLog.recent(sinceMs, changed.keys()) : [], (entry) => {
    const keys = changed.get(entry.namespace);
    if (keys) for (const key of keysOfEntry(entry)) keys.add(key);
  });
  const found: string[][] = [];
  for (const names of aliases) {
    const documents = new Set<string>();
    const own = readers.filter(({ service }) => names.includes(service)).slice(0, limits.serviceSelections);
    await scan(pairsOf(own, changed), ([{ namespace, selects }, key]) => {
      if (selects(key)) documents.add(`${namespace}/${key}`);
      return documents.size < limits.serviceDocuments;
    });
    found.push([...documents]);
  }
  return found;
}

function* pairsOf(readers: readonly ServiceReader[], keys: ReadonlyMap<string, ReadonlySet<string>>) {
  for (const reader of readers) for (const key of keys.get(reader.namespace) ?? []) yield [reader, key] as const;
}

async function readersAmong(
  { subscribers }: Pick<Replica, 'subscribers'>,
  pollers: Pollers,
  services: ReadonlySet<string>,
): Promise<ServiceReader[]> {
  const byId = new Map<string, ServiceReader>();
  const add = (reader: ServiceReader) => void (services.has(reader.service) && byId.set(idOf(reader), reader));
  const wanted = (...of: Parameters<typeof servicesOf>) => servicesOf(...of).filter((each) => services.has(each));
  await scan([...subscribers.all].filter(isDocumentSubscription), ({ subject }) => {
    const instances = subject.instances?.() ?? subject.reports?.instances;
    for (const reader of readersOf(subject, wanted(subject.consumer, instances))) add(reader);
  });
  await scan([...pollers], ({ request: { consumer, instances, namespace, selection, selects } }) => {
    for (const service of wanted(consumer, instances?.())) add({ service, namespace, selection, selects });
  });
  await scan([...subscribers.all.formerReaders, ...pollers.formerReaders], add);
  return [...byId.values()];
}

/** How long a member that did not respond is left out, so that it does not delay every event of a large outage. */
const skipMs = 5_000;

/** Asks all members. */
export class ServiceDocuments {
  private readonly skippedUntil = new Map<string, number>();

  constructor(private readonly replica: Pick<Replica, 'members' | 'peerQueries'>) {}

  async relations(query: ServiceDocumentsQuery): Promise<Relations> {
    const { skippedUntil } = this;
    for (const [member, until] of skippedUntil) if (until <= performance.now()) skippedUntil.delete(member);
    const querier = new PeerQuerier(this.replica, 'serviceDocuments');
    const { responses, unreachable } = await querier.queryEach((name) => (skippedUntil.has(name) ? undefined : query));
    for (const member of unreachable) skippedUntil.set(member, performance.now() + skipMs);
    const lists = [...responses.values()];
    const read = query.services.map((_, at) => new Set(lists.flatMap((each) => each[at] ?? [])));
    return {
      of: (at, entry) => query.services[at] && relationOf(query.services[at], read[at], entry),
      scopes: [
        ...query.services.flatMap(({ namespace, service }) => [namespace, `${namespace}/${service}`]),
        ...lists.flat(2).map((document) => document.slice(0, document.indexOf('/'))),
      ],
      silent: mayHaveClients(this.replica, [...skippedUntil.keys()]),
    };
  }
}

function relationOf(
  name: ServiceName,
  read: ReadonlySet<string> | undefined,
  entry: ChangeEntry,
): Relation | undefined {
  const isNear = entry.namespace === name.namespace;
  if ('service' in entry) return isNear && entry.service === name.service ? 'service' : undefined;
  if (entry.kind === 'restore') return 'service';
  if (entry.kind === 'access')
    return revokes(entry, [need.service('read', name.namespace, name.service)]) ? 'access' : undefined;
  if (entry.kind === 'quota') {
    const covers = isNear
      ? name.service.startsWith(splitQuotaName(entry.name).prefix)
      : entry.scope === 'default-namespace';
    return covers ? 'quota' : undefined;
  }
  if (!isNear && !read?.size) return undefined;
  const keys = keysOfEntry(entry);
  if (read?.size && keys.some((key) => read.has(`${entry.namespace}/${key}`))) return 'reads';
  return isNear && keys.some((key) => isNamedAfter(key, name.service)) ? 'name' : undefined;
}

/** Covers programs that do not state their service, as in `checkout/app.json` or `services/checkout.yaml`. */
function isNamedAfter(key: string, service: string): boolean {
  return key.includes(service) && key.split('/').some((part) => part === service || part.startsWith(`${service}.`));
}
