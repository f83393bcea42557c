/** Converts search results to the plain objects that the client and the HTTP API use. */
import type { SearchConfigResponse } from './gen/quorate.js';

/** A line that contains the search text, split around its first match. Long lines are shortened with `…`. */
export interface FoundLine {
  /** The line number, starting at 1. */
  readonly line: number;
  readonly before: string;
  readonly match: string;
  readonly after: string;
}

/** A document whose stable version contains the search text. */
export interface FoundDocument {
  readonly namespace: string;
  readonly key: string;
  readonly version: number;
  /** True if the document has layers. The lines are then those of its merged value. */
  readonly layered: boolean;
  /** The first 10 matching lines. */
  readonly lines: FoundLine[];
  /** True if further lines match. */
  readonly moreLines: boolean;
}

/** One page of search results. */
export interface SearchPage {
  readonly documents: FoundDocument[];
  /** The number of documents that this page searched. */
  readonly searched: number;
  /** The number of secrets and binary documents that this page passed over. */
  readonly skipped: number;
  /** Set if the search is incomplete. Pass it as `pageToken` to continue. */
  readonly nextPageToken?: string | undefined;
}

export function plainSearchPage({ documents, searched, skipped, nextPageToken }: SearchConfigResponse): SearchPage {
  return {
    documents: documents.map(({ namespace, key, version, layered, lines, moreLines }) => ({
      namespace,
      key,
      version,
      layered,
      lines: lines.map(({ line, before, match, after }) => ({ line, before, match, after })),
      moreLines,
    })),
    searched,
    skipped,
    nextPageToken: nextPageToken || undefined,
  };
}
