/** Finds the possible causes of a degraded service: the changes made shortly before. They may be unrelated. */
import { limits } from '../../base/limits.js';
import type { ChangeEntry } from '../../core/model/change-entry.js';
import type { CandidateChange } from '../../wire/proto/plain-change.js';
import type { ServiceName } from '../registry/indexed-service.js';
import type { MachineHost } from '../releases/in-turns.js';
import type { Decline } from './decline.js';
import { scan } from './scan.js';
import type { Relation, Relations } from './service-documents.js';
import { TimelineView } from './timeline-view.js';
import { type Viewer, visiblePart } from './visibility.js';

export type DeclinedService = ServiceName & Pick<Decline, 'sinceMs' | 'revision'>;

export function windowStartOf({ sinceMs }: Pick<Decline, 'sinceMs'>): number {
  return sinceMs - limits.candidateWindowMs;
}

/**
 * Returns the closest changes first, except that instances leaving by themselves come last: that is more often a symptom.
 * @param recent the entries since the start of its window or earlier, newest first
 * @param at the service's position in the query of `relations`
 */
export async function candidatesOf(
  { machine }: MachineHost,
  viewer: Viewer,
  declined: DeclinedService,
  recent: readonly ChangeEntry[],
  relations: Relations,
  at: number,
): Promise<CandidateChange[]> {
  const found: { readonly relation: Relation; readonly entry: ChangeEntry }[] = [];
  const symptoms: typeof found = [];
  const startMs = windowStartOf(declined);
  await scan(recent, (stored) => {
    if (stored.revision > declined.revision || stored.atMs < startMs) return true;
    if (stored.kind === 'outage' || stored.kind === 'failover' || stored.kind === 'history') return true;
    // These have no revision of their own, but that of the write before them.
    if ((stored.kind === 'access' || stored.kind === 'quota') && stored.revision === declined.revision) return true;
    const entry = relations.of(at, stored) && visiblePart(stored, viewer);
    const relation = entry && relations.of(at, entry);
    if (relation && !found.some((later) => isSameRelease(entry, later.entry)))
      (isSymptom(entry) ? symptoms : found).push({ relation, entry });
    return found.length < limits.candidateChanges;
  });
  const view = new TimelineView(machine.changeLog, viewer);
  return [...found, ...symptoms]
    .slice(0, limits.candidateChanges)
    .map(({ relation, entry }) => ({ relation, change: view.describe(entry) }));
}

function isSymptom(entry: ChangeEntry): boolean {
  return (
    entry.action === 'self_drained' || (entry.action === 'deregistered' && (entry.automatic || entry.usable === 0))
  );
}

/** A release is named once, by its latest step or by the versions that it has published. */
function isSameRelease(earlier: ChangeEntry, later: ChangeEntry): boolean {
  return earlier.kind === 'release' && 'release' in later && later.release === earlier.release;
}
