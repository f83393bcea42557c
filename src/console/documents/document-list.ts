import { useMemo } from 'preact/hooks';
import type { DocumentSummary } from '../../wire/http/documents.js';
import { api } from '../data/api.js';
import { readPages } from '../data/pages.js';
import type { StreamEvent } from '../data/stream-messages.js';
import { type Live, useLive } from '../data/use-live.js';
import { fullName } from './names.js';

/** Returns all documents without their values. They are loaded once and then updated from the event stream. */
export function useDocuments(): Live<readonly DocumentSummary[]> {
  const list = useMemo(() => new DocumentList(), []);
  return useLive(
    () => list.read(),
    [list],
    (event) => list.onEvent(event),
  );
}

class DocumentList {
  /** The documents by name. Deleted ones are kept too, so that a late response cannot bring them back. */
  private known = new Map<string, DocumentSummary>();
  private isLoaded = false;

  onEvent(event: StreamEvent): boolean {
    if (event.name === 'reset') {
      this.known = new Map();
      this.isLoaded = false;
    }
    if (event.name !== 'changes') return false;
    keepNewest(this.known, event.data.documents);
    return event.data.documents.length > 0;
  }

  async read(): Promise<DocumentSummary[]> {
    const { known } = this;
    if (!this.isLoaded) {
      const pages = await readPages((pageToken) => api('GET /documents', { pageToken, limit: 1000, stale: true }));
      for (const { documents } of pages) keepNewest(known, documents);
      this.isLoaded = known === this.known;
    }
    return [...known.values()].filter(({ deleted }) => !deleted);
  }
}

function keepNewest(known: Map<string, DocumentSummary>, documents: readonly DocumentSummary[]): void {
  for (const each of documents)
    if (each.revision > (known.get(fullName(each))?.revision ?? 0)) known.set(fullName(each), each);
}
