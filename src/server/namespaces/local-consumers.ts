import { limits } from '../../base/limits.js';
import { consumerName } from '../../core/model/consumer.js';
import type { Replica } from '../../replica/types.js';
import { listedScopes } from '../config/polling/poller-rows.js';
import type { Pollers } from '../config/polling/pollers.js';
import { localReaders } from '../config/readers/local-readers.js';

/** Names this member's clients that follow anything in a namespace, including what does not exist. */
export async function localNamespaceConsumers(
  host: Pick<Replica, 'machine' | 'hub' | 'subscribers'>,
  pollers: Pollers,
  namespace: string,
): Promise<string[]> {
  const names = new Set<string>();
  for (const { subject, name, address } of host.subscribers.all) {
    if (subject.namespace !== namespace) continue;
    const consumer = subject.kind === 'documents' && subject.consumer;
    names.add(consumer ? consumerName(consumer) : name || address);
  }
  for (const scope of listedScopes(pollers))
    if (scope.namespace === namespace && scope.consumer) names.add(consumerName(scope.consumer));
  // Only this search finds the watches of the documents' raw keys, but it names the others differently.
  if (names.size === 0)
    for (const { name } of (await localReaders(host, pollers, { namespace })).readers) names.add(name);
  return [...names].slice(0, limits.subscribersListed);
}
