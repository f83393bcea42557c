import { covers, useSession } from '../data/session.js';
import type { DocumentName } from './names.js';

export function useMayPublish({ namespace, key }: DocumentName): boolean {
  return covers(useSession().may.writeDocuments, namespace, key);
}

/** For the history. The member fills in the name of a user. */
export function useAuthor(): string | undefined {
  return useSession().user === undefined ? 'console' : undefined;
}
