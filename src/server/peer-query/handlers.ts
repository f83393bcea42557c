import { decodeJson } from '../../base/bytes.js';
import type { Calls } from '../call/calls.js';
import { localServiceDocuments } from '../changes/service-documents.js';
import { listedScopes, pollerCandidates, pollerWatches } from '../config/polling/poller-rows.js';
import { localReaders } from '../config/readers/local-readers.js';
import { localNamespaceConsumers } from '../namespaces/local-consumers.js';
import type { HealthChecks } from '../registry/checks/health-checks.js';
import { localIdentities } from '../releases/candidate-list.js';
import { localCandidates, localRanks, localWatches } from '../releases/consumer-list.js';
import { candidateExits, releaseExits } from '../releases/exit-rows.js';
import type { InstanceLinks } from '../releases/instance-links.js';
import { localUsage } from '../usage/local-usage.js';
import { holdUntilAdoptionChanges } from './adoption-changes.js';
import { LocalStatus, localAlarms } from './local-status.js';
import { localSubscriberCounts, localSubscribers, memberAdoption } from './local-subscribers.js';
import { encodeJson, type PeerQueries, type PeerQuery, type PeerQueryResults, type Topic } from './queries.js';

type QueryHandlers = {
  readonly [T in Topic]: (question: PeerQueries[T]) => PeerQueryResults[T] | Promise<PeerQueryResults[T]>;
};

/** Starts serving peer queries from other members and from this one. */
export function servePeerQueries(
  calls: Calls,
  links: InstanceLinks,
  checks: Pick<HealthChecks, 'lastProbes'> | undefined,
  consulDisabled = false,
): void {
  const { replica, audit, pollers } = calls;
  const status = new LocalStatus(calls);
  const handlers: QueryHandlers = {
    status: async () => ({ ...(await status.read()), consulDisabled }),
    subscribers: (question) => localSubscribers(replica, pollers, question),
    subscriberCounts: () => localSubscriberCounts(replica),
    uptake: (query) => memberAdoption(replica, pollers, query),
    adoptionChange: (query) => holdUntilAdoptionChanges(replica, pollers, query),
    load: () => calls.balancer.report(),
    places: (query) => localRanks(replica.subscribers.all, query, listedScopes(pollers)),
    candidates: async (query) => {
      const rows = [...localCandidates(replica.subscribers.all, query), ...pollerCandidates(pollers, query)];
      const exits = candidateExits(replica.subscribers.all, query);
      return [...(await links.link(rows, query.namespace, replica.machine.revision)), ...exits];
    },
    identities: (query) => localIdentities(replica.subscribers.all, pollers, query),
    readers: (query) => localReaders(replica, pollers, query),
    serviceDocuments: (query) => localServiceDocuments(replica, pollers, query),
    namespaceConsumers: (namespace) => localNamespaceConsumers(replica, pollers, namespace),
    releaseWatches: async ({ namespace, id, step }) => {
      const release = replica.machine.releases.get(namespace, id);
      if (!release) return null;
      const rows = [...localWatches(replica.subscribers.all, release, step), ...pollerWatches(pollers, release, step)];
      const exits = releaseExits(replica.subscribers.all, release, step);
      return [...(await links.link(rows, namespace, id)), ...exits];
    },
    probes: (key) => checks?.lastProbes(key).map((probe) => probe ?? null) ?? [],
    usage: () => localUsage(calls.meters, replica.machine),
    alarms: () => localAlarms(replica),
    handshakes: (names) => calls.tls?.clients?.handshakesOf(names) ?? [],
    wallClock: () => Date.now(),
    masterKeys() {
      const { keys, problem } = calls.keyring.readFile();
      return { keys: keys.map(({ id }) => id), problem };
    },
    audit: async ({ request, scanBytes }) => ({ ...(await audit.list(request, scanBytes)), recording: audit.isOn }),
  };
  const handle = <T extends Topic>({ topic, question }: PeerQuery<T>) => handlers[topic](question);
  replica.peerQueries.handler = async (data) => {
    try {
      return encodeJson(await handle(decodeJson<PeerQuery>(data)));
    } catch (thrown) {
      // errorOf logs unexpected exceptions. The querying member treats a null response as no response.
      calls.errorOf(thrown, 'an inquiry');
      return encodeJson(null);
    }
  };
}
