import { covers, useSession } from '../data/session.js';
import type { DocumentName } from './names.js';

export function useMayPublish({ namespace, key }: DocumentName): boolean {
  return covers(useSession().may.writeDocuments, namespace, key);
}

/**
 * Returns the author to record in a document's history. For a logged-in user, the server fills in the author itself.
 */
export function useAuthor(): string | undefined {
  return useSession().user === undefined ? 'console' : undefined;
}
