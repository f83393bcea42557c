/** Collects the readers of documents from all members. */
import type { Replica } from '../../../replica/types.js';
import { PeerQuerier } from '../../peer-query/peer-querier.js';
import { mayHaveClients } from '../../peer-query/unresponsive-members.js';
import { inTurns } from '../../releases/in-turns.js';
import type { Reader, ReadersQuery } from './local-readers.js';

export interface DocumentReader extends Reader {
  /** One list of keys for each of its distinct selections. Readers with the same selection share the list. */
  readonly keyLists: Set<readonly string[]>;
}

export interface ClusterReaders {
  /** One for each name and namespace. */
  readonly readers: readonly DocumentReader[];
  readonly silent: string[];
  readonly truncated: boolean;
}

/** @param isVisible leaves out documents, and the readers that have no others */
export async function clusterReaders(
  replica: Pick<Replica, 'members' | 'peerQueries'>,
  query: ReadersQuery,
  isVisible: (namespace: string, key: string) => boolean = () => true,
): Promise<ClusterReaders> {
  const { responses, unreachable } = await new PeerQuerier(replica, 'readers').queryEach(() => query);
  const merged = new Map<string, DocumentReader>();
  for (const { readers, keyLists } of responses.values()) {
    const visible = new Map<string, readonly string[]>();
    await inTurns(readers, ({ keys: at, ...reader }) => {
      const { kind, namespace, name } = reader;
      const listId = `${namespace} ${at}`;
      const keys = visible.get(listId) ?? keyLists[at]?.filter((key) => isVisible(namespace, key)) ?? [];
      visible.set(listId, keys);
      if (keys.length === 0) return;
      const id = `${kind} ${namespace} ${name}`;
      if (!merged.get(id)?.keyLists.add(keys)) merged.set(id, { ...reader, keyLists: new Set([keys]) });
    });
  }
  return {
    readers: [...merged.values()],
    silent: mayHaveClients(replica, unreachable),
    truncated: [...responses.values()].some(({ truncated }) => truncated),
  };
}
