/** Describes entries with what follows from other entries, as far as one viewer may know it. Use it for one request. */
import type { ChangeLogView } from '../../core/machine/changes/change-log.js';
import { groupIdOf } from '../../core/machine/changes/related-entries.js';
import { type ChangeEntry, keysOfEntry } from '../../core/model/change-entry.js';
import type { Change } from '../../wire/proto/plain-change.js';
import { describeEntry } from './describe.js';
import { type Viewer, visiblePart } from './visibility.js';

interface VisibleGroup {
  readonly size: number;
  /** A commit's subject may name anything that the commit changes, so it needs all of that to be readable. */
  readonly showsSubject: boolean;
}

export class TimelineView {
  private readonly groups = new Map<string, VisibleGroup>();

  constructor(
    private readonly log: ChangeLogView,
    private readonly viewer: Viewer,
  ) {}

  /** @param entry the part that the viewer may see */
  describe(entry: ChangeEntry): Change {
    const group = groupIdOf(entry);
    const visible = this.groups.get(group) ?? this.visibleGroup(entry);
    this.groups.set(group, visible);
    return {
      ...describeEntry(entry, this.viewer, this.log.isUndo(entry)),
      group,
      groupSize: visible.size,
      subject: (visible.showsSubject && entry.subject) || '',
      undoneBy: this.log.undoneBy(entry)?.id ?? 0,
    };
  }

  private visibleGroup(entry: ChangeEntry): VisibleGroup {
    const all = this.log
      .groupOf(entry)
      .map((stored) => ({ stored, visible: visiblePart(this.log, stored, this.viewer) }));
    // The commit does not contain the dependents of its layers, and a missing subject would give them away.
    const named = all.filter(({ stored }) => !('layers' in stored));
    const isReadable = ({ stored, visible }: (typeof all)[number]) =>
      visible && keysOfEntry(visible).length === keysOfEntry(stored).length;
    return {
      size: all.filter(({ visible }) => visible).length,
      showsSubject: named.length > 0 && named.every(isReadable),
    };
  }
}
