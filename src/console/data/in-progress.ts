/** Tracks open releases and proposals. */

import type { Session } from '../../wire/http/access.js';
import type { Proposal } from '../../wire/http/proposals.js';
import type { OpenRelease } from '../../wire/http/releases.js';
import { fullName } from '../documents/names.js';
import { api } from './api.js';
import { Store } from './store.js';
import type { StreamEvent } from './stream-messages.js';
import { type Live, LiveRead } from './use-live.js';

export interface InProgress {
  readonly releases: readonly OpenRelease[];
  /** The newest 1,000 open proposals. */
  readonly proposals: readonly Proposal[];
}

const nothing: InProgress = { releases: [], proposals: [] };
export const inProgress = new Store(nothing);
/** Shows whether the releases and proposals have loaded. */
export const inProgressRead = new Store<Live<unknown> | undefined>(undefined);

/** Keeps the open releases and proposals up to date. Returns a function that stops it. */
export function followInProgress({ readDocuments }: Session['may']): () => void {
  if (readDocuments.length === 0) return () => {};
  const live = new LiveRead(readOpen, { backsOff: true });
  const unsubscribe = live.state.subscribe((state) => {
    inProgress.set(state.data ?? inProgress.value);
    inProgressRead.set(state);
  });
  const stop = live.start((event) => changesNamespace(event) || outdatesProposal(event, inProgress.value.proposals));
  return () => {
    unsubscribe();
    stop();
    inProgress.set(nothing);
    inProgressRead.set(undefined);
  };
}

async function readOpen(): Promise<InProgress> {
  const [{ releases }, { proposals }] = await Promise.all([
    api('GET /releases', { stale: true }),
    api('GET /proposals', { limit: 1000, stale: true }),
  ]);
  return { releases, proposals };
}

/**
 * Returns true if the event changes a namespace's releases, proposals, schemas or settings. If `namespace` is omitted,
 * a change in any namespace counts.
 */
export function changesNamespace(event: StreamEvent, namespace?: string): boolean {
  return event.name === 'changes' && event.data.namespaces.some((each) => !namespace || each === namespace);
}

/**
 * Returns true if the event changes a document that one of the proposals would change. Such a proposal becomes
 * outdated, but no separate event reports that.
 */
export function outdatesProposal(event: StreamEvent, proposals: readonly Proposal[]): boolean {
  if (event.name !== 'changes') return false;
  const changed = new Set(event.data.documents.map(fullName));
  return changed.size > 0 && proposals.some(({ changes }) => changes.some((each) => changed.has(fullName(each))));
}
