/** Lists policies or schemas across namespaces, including namespaces that have no documents yet. */
import { Cluster } from '../../../programs/apply/cluster.js';
import { namespaceOf } from '../../../programs/apply/kinds/names.js';
import type { Session } from '../../../terminal/session.js';

export type InNamespace<Item> = Item & { readonly namespace: string };

/** @param kind the kind of resource that holds the items. Policies are part of a namespace's settings. */
export async function inAllNamespaces<Item>(
  session: Session,
  kind: 'namespace' | 'schema',
  list: (namespace: string) => Promise<readonly Item[]>,
): Promise<InNamespace<Item>[]> {
  const cluster = await Cluster.of(session);
  const resources = (await cluster.configured()).filter((each) => each.kind === kind);
  const items: InNamespace<Item>[] = [];
  for (const namespace of new Set(resources.map(({ name }) => namespaceOf(name))))
    for (const item of await list(namespace)) items.push({ namespace, ...item });
  return items;
}
