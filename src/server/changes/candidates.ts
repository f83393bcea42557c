/** Finds the possible causes of a degraded service: the changes made shortly before. They may be unrelated. */
import { type CandidateRole, roleOf } from '../../base/candidate-roles.js';
import { limits } from '../../base/limits.js';
import type { ChangeEntry } from '../../core/model/change-entry.js';
import type { CandidateChange } from '../../wire/proto/plain-change.js';
import type { ServiceName } from '../registry/indexed-service.js';
import type { MachineHost } from '../releases/in-turns.js';
import { type Decline, onsetOf } from './decline.js';
import { scan } from './scan.js';
import type { Relation, Relations } from './service-documents.js';
import { TimelineView } from './timeline-view.js';
import { type Viewer, visiblePart } from './visibility.js';

export type DeclinedService = ServiceName & Pick<Decline, 'sinceMs' | 'revision'>;

export function windowStartOf({ sinceMs }: Pick<Decline, 'sinceMs'>): number {
  return sinceMs - limits.candidateWindowMs;
}

interface Found {
  readonly relation: Relation;
  readonly role: CandidateRole;
  readonly entry: ChangeEntry;
}

/** The changes made during an incident never displace this many of those that preceded it. */
const keptEarlier = 2;

/**
 * Returns the newest changes first, except that instances leaving by themselves come last: that is more often a symptom.
 * @param recent the entries since the start of its window or earlier, newest first
 * @param at the service's position in the query of `relations`
 */
export async function candidatesOf(
  { machine: { changeLog } }: MachineHost,
  viewer: Viewer,
  declined: DeclinedService,
  recent: readonly ChangeEntry[],
  relations: Relations,
  at: number,
): Promise<CandidateChange[]> {
  const max = limits.candidateChanges;
  const found: Record<CandidateRole, Found[]> = { earlier: [], later: [], symptom: [], response: [] };
  const startMs = windowStartOf(declined);
  const onset = onsetOf(changeLog.pointsOf(declined.namespace, declined.service), declined.revision);
  await scan(recent, (stored) => {
    if (stored.revision > declined.revision || stored.atMs < startMs) return true;
    if (stored.kind === 'outage' || stored.kind === 'failover' || stored.kind === 'history') return true;
    // These have no revision of their own, but that of the write before them.
    const revision = stored.revision + Number(stored.kind === 'access' || stored.kind === 'quota');
    if (revision > declined.revision) return true;
    const entry = relations.of(at, stored) && visiblePart(changeLog, stored, viewer);
    const relation = entry && relations.of(at, entry);
    if (!relation) return true;
    const role = isSymptom(entry) ? 'symptom' : roleOf({ ...entry, isUndo: changeLog.isUndo(entry) }, revision > onset);
    if (found[role].length < max && !found[role].some((newer) => isSameRelease(entry, newer.entry)))
      found[role].push({ relation, role, entry });
    return found.earlier.length < max;
  });
  const view = new TimelineView(changeLog, viewer);
  return select(found).map(({ relation, role, entry }) => ({ relation, role, change: view.describe(entry) }));
}

function select({ earlier, later, symptom, response }: Record<CandidateRole, Found[]>): Found[] {
  const max = limits.candidateChanges;
  // A release that had started before the incident is named once, as one of the changes that preceded it.
  const others = later.filter(({ entry }) => !earlier.some((each) => isSameRelease(each.entry, entry)));
  const during = [...others, ...response].slice(0, max - Math.min(earlier.length, keptEarlier));
  return [...during.sort((a, b) => b.entry.id - a.entry.id), ...earlier, ...symptom].slice(0, max);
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
