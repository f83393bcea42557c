/**
 * Creates a replica's watch hub, which delivers changes to watchers, and connects it to the state machine and the
 * store.
 */
import type { Boundary } from '../base/faults.js';
import type { Revision } from '../base/ids.js';
import type { StateMachine } from '../core/machine/state-machine.js';
import { replicaBounds } from './bounds.js';
import type { ReplicaOptions } from './options.js';
import { StoredHistory } from './watch/history.js';
import { Hub } from './watch/hub.js';

/** @param machine returns the current state machine, which installing a Raft snapshot replaces */
export function createHub(
  { store, bounds = replicaBounds, scheduler, log }: ReplicaOptions,
  machine: () => StateMachine,
  persistedRevision: () => Revision,
  boundary: Boundary,
): Hub {
  const { revision, compactedRevision } = machine();
  return new Hub({
    history: new StoredHistory({
      scan: (after, upTo, maxBytes) => store.scanVersions(after, upTo, maxBytes),
      previous: (key, at) => machine().versionBefore(key, at),
      compacted: () => machine().compactedRevision,
    }),
    revision,
    compactedRevision,
    compactedIn: ({ key, end }) => machine().compactedIn(key, end),
    recentBytes: bounds.recentChangesBytes,
    persistedRevision,
    log,
    onSinkError: (error) => boundary.report('a watch', error),
    now: () => scheduler.now(),
    defer: (callback) => scheduler.defer(callback),
    after: scheduler.after,
  });
}
