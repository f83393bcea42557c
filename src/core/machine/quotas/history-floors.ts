/**
 * The revisions up to which single tenants have been compacted, ahead of the cluster. Stored outside the key space, like
 * quotas. A floor outlives its quota, and is removed once the cluster's compaction has reached it.
 */
import type { Key, Revision } from '../../../base/ids.js';
import type { QuotaTarget } from '../../../base/quotas/quotas.js';
import { upperBound } from '../../../base/ranges.js';
import { RecordMap } from '../auth/record-map.js';
import type { Journal } from '../kv/journal.js';
import { type HistoryPart, historyRangesOf } from './key-location.js';

/** The history that is compacted together: one part of a namespace or key prefix. */
export interface TenantHistory extends QuotaTarget {
  readonly part: HistoryPart;
}

/** Stored as JSON, so the field names are part of the storage format. */
export interface HistoryFloor extends TenantHistory {
  /** The oldest revision that can be read. */
  readonly revision: Revision;
  /** The next key whose old versions are to be removed, or undefined if all of them are. */
  readonly cursor?: Key | undefined;
  /** Set if the cause is the removal of the namespace, and not a quota. */
  readonly isRemoval?: true | undefined;
}

/** A removed namespace whose old revisions can still be read (namespaces/handover.ts). Stored as JSON. */
export interface NamespaceRemoval {
  readonly namespace: string;
  readonly revision: Revision;
}

/** The floor is `revisions[i]` from `starts[i]` up to the next start. */
interface Steps {
  readonly starts: readonly string[];
  readonly revisions: readonly number[];
}

export class HistoryFloors {
  /** The floors that are yet to be set, by namespace. */
  readonly removals: RecordMap<NamespaceRemoval>;
  private readonly records: RecordMap<HistoryFloor>;
  /** Built on first use after a change. */
  private steps: Steps | undefined;
  private unscrubbed = 0;

  constructor(journal: Journal) {
    this.removals = new RecordMap(journal, 'removal/');
    this.records = new RecordMap<HistoryFloor>(journal, 'floor/', (before, after) => {
      if (before?.revision !== after?.revision) this.steps = undefined;
      this.unscrubbed += Number(after?.cursor !== undefined) - Number(before?.cursor !== undefined);
    });
  }

  /** True while old versions of some tenant remain to be removed. */
  get isScrubbing(): boolean {
    return this.unscrubbed > 0;
  }

  get(history: TenantHistory): HistoryFloor | undefined {
    return this.records.get(nameOfHistory(history));
  }

  all(where?: (floor: HistoryFloor) => boolean): HistoryFloor[] {
    return this.records.all(where);
  }

  /** Returns the highest floor of any key in the range, or 0 if there is none. */
  highestIn(key: Key, end: Key | undefined): Revision {
    if (this.records.size === 0) return 0 as Revision;
    this.steps ??= stepsOf(this.all());
    const { starts, revisions } = this.steps;
    const bound = upperBound(key, end);
    let highest = 0;
    if (key < bound)
      for (let at = stepOf(starts, key); (starts[at] ?? bound) < bound; at++)
        highest = Math.max(highest, revisions[at] ?? 0);
    return highest as Revision;
  }

  set({ scope, name, part, revision, cursor, isRemoval }: HistoryFloor): void {
    this.records.set(nameOfHistory({ scope, name, part }), { scope, name, part, revision, cursor, isRemoval });
  }

  removeUpTo(revision: Revision): void {
    for (const floor of this.all((each) => each.revision <= revision)) this.records.delete(nameOfHistory(floor));
    for (const { namespace } of this.removals.all((each) => each.revision <= revision)) this.removals.delete(namespace);
  }

  /** Restores a record from a snapshot. Ignores records that are not floors. */
  load(name: string, json: string): void {
    this.records.load(name, json);
    this.removals.load(name, json);
  }
}

export function nameOfHistory({ scope, name, part }: TenantHistory): string {
  return `${part}/${scope}/${name}`;
}

function stepsOf(floors: readonly HistoryFloor[]): Steps {
  const spans = floors.flatMap((floor) =>
    historyRangesOf(floor, floor.part).intervals.map(([from, bound]) => ({ from, bound, revision: floor.revision })),
  );
  const starts = [...new Set(['', ...spans.flatMap(({ from, bound }) => [from, bound])])].sort();
  const revisions = starts.map(() => 0);
  for (const { from, bound, revision } of spans)
    for (let at = stepOf(starts, from); starts[at] !== bound; at++)
      revisions[at] = Math.max(revisions[at] ?? 0, revision);
  return { starts, revisions };
}

/** Returns the position of the last start at or before the key. */
function stepOf(starts: readonly string[], key: string): number {
  let low = 0;
  let high = starts.length - 1;
  while (low < high) {
    const middle = (low + high + 1) >> 1;
    if ((starts[middle] ?? '') <= key) low = middle;
    else high = middle - 1;
  }
  return low;
}
