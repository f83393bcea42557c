/** Collects the effects of a batch in order: writes for storage and changes for watches. */
import type { Revision } from '../../../base/ids.js';
import type { KeyChange, RevisionChanges, Write } from '../types.js';

export class Journal {
  private writes: Write[] = [];
  private revisions: RevisionChanges[] = [];

  write(write: Write): void {
    this.writes.push(write);
  }

  changed(revision: Revision, changes: readonly KeyChange[]): void {
    this.revisions.push({ revision, changes });
  }

  /** The revisions committed since the last take(). */
  get changes(): readonly RevisionChanges[] {
    return this.revisions;
  }

  /** Returns and clears everything collected since the last call. */
  take(): { writes: readonly Write[]; changes: readonly RevisionChanges[] } {
    const taken = { writes: this.writes, changes: this.revisions };
    this.writes = [];
    this.revisions = [];
    return taken;
  }
}
