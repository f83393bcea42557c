/** Tracks open releases and proposals, and freezes. */

import type { Session } from '../../wire/http/access.js';
import type { Proposal } from '../../wire/http/proposals.js';
import type { OpenRelease } from '../../wire/http/releases.js';
import type { Output } from '../../wire/http/routes.js';
import { fullName } from '../documents/names.js';
import { ApiError, api } from './api.js';
import { now } from './live.js';
import { Store, useStore } from './store.js';
import type { StreamEvent } from './stream-messages.js';
import { type Live, LiveRead } from './use-live.js';

type Freeze = Output<'GET /freezes'>['freezes'][number];

export interface InProgress {
  readonly releases: readonly OpenRelease[];
  /** The newest 1,000 open proposals. */
  readonly proposals: readonly Proposal[];
  readonly freezes: readonly Freeze[];
}

const nothing: InProgress = { releases: [], proposals: [], freezes: [] };
export const inProgress = new Store(nothing);
/** Shows whether the releases and proposals have loaded. */
export const inProgressRead = new Store<Live<unknown> | undefined>(undefined);

/** Keeps the open releases, proposals and freezes up to date. Returns a function that stops it. */
export function followInProgress({ readDocuments, readServices }: Session['may']): () => void {
  // Only the readers of a namespace's documents get its events, but a freeze also concerns those of its services.
  const pollsFreezes = readServices.length > 0 && !readDocuments.includes('*');
  const stops = [
    readDocuments.length > 0 &&
      follow(readOpen, (event) => outdatesProposal(event, inProgress.value.proposals), inProgressRead),
    (readDocuments.length > 0 || pollsFreezes) &&
      follow(readFreezes, ({ name }) => pollsFreezes && name === 'heartbeat'),
  ];
  return () => {
    for (const stop of stops) if (stop) stop();
    inProgress.set(nothing);
    inProgressRead.set(undefined);
  };
}

/** Reads a part of `inProgress` whenever a namespace changes or `isOutdated` returns true. */
function follow(
  read: () => Promise<Partial<InProgress>>,
  isOutdated: (event: StreamEvent) => boolean,
  status?: typeof inProgressRead,
): () => void {
  const live = new LiveRead(read, { backsOff: true });
  const unsubscribe = live.state.subscribe((state) => {
    inProgress.set({ ...inProgress.value, ...state.data });
    status?.set(state);
  });
  const stop = live.start((event) => changesNamespace(event) || isOutdated(event));
  return () => {
    unsubscribe();
    stop();
  };
}

/** Returns the freezes in effect. It checks the time, because no event reports that a freeze has expired. */
export function useFreezes(): Freeze[] {
  const nowMs = useStore(now);
  return useStore(inProgress).freezes.filter(({ untilMs }) => untilMs > nowMs);
}

async function readOpen() {
  const [{ releases }, { proposals }] = await Promise.all([
    api('GET /releases', { stale: true }),
    api('GET /proposals', { limit: 1000, stale: true }),
  ]);
  return { releases, proposals };
}

async function readFreezes() {
  try {
    const { freezes } = await api('GET /freezes', { stale: true });
    return { freezes };
  } catch (thrown) {
    if (ApiError.of(thrown).isUnsupported) return { freezes: [] };
    throw thrown;
  }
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
