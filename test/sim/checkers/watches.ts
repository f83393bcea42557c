/**
 * Checks that watches are ordered, unique, complete, atomic per revision and resumable, and that progress notifications
 * never run ahead of delivered events.
 */
import type { MemberId, Revision } from '../../../src/base/ids.js';
import type { KeyChange } from '../../../src/core/machine/types.js';
import type { KeyRange } from '../../../src/replica/watch/types.js';
import { covers, type History, sameVersion } from '../history.js';
import type { World } from '../world.js';

export class WatchChecker {
  /** All changes up to this revision have been delivered, possibly by several members. */
  position = 1 as Revision;
  delivered = 0;

  constructor(
    private readonly world: World,
    private readonly history: History,
    readonly ranges: readonly KeyRange[],
    readonly name: string,
  ) {}

  /** Starts a new watch after the given revision. */
  beginAfter(position: Revision): void {
    this.position = position;
  }

  onChanges(member: MemberId, revision: Revision, changes: readonly KeyChange[]): void {
    this.delivered++;
    if (revision <= this.position) {
      this.wrong(member, `delivered revision ${revision} after ${this.position}`);
      return;
    }
    this.expectNothing(member, (revision - 1) as Revision);
    const expected = this.concerned(revision);
    const same =
      expected.length === changes.length &&
      changes.every(({ current }, i) => {
        const wanted = expected[i]?.current;
        return wanted !== undefined && sameVersion(current, wanted);
      });
    if (!same)
      this.wrong(
        member,
        `delivered ${changes.length} changes for revision ${revision} that differ from the ${expected.length} expected`,
      );
    this.position = revision;
  }

  /** @param applied the revision of the member that sent the notification */
  onProgress(member: MemberId, revision: Revision, applied: Revision): void {
    if (revision > applied) {
      this.wrong(member, `reported progress up to ${revision}, but the member is at ${applied}`);
      return;
    }
    if (revision <= this.position) return;
    if (revision > this.history.revision) {
      this.wrong(member, `reported progress up to ${revision}, which does not exist yet`);
      return;
    }
    this.expectNothing(member, revision);
    this.position = revision;
  }

  /** A resync: the client reloads the full state at `revision`, but never moves backward. */
  onCompacted(member: MemberId, compacted: Revision, revision: Revision): void {
    // A watch may begin at the compacted revision itself.
    if (compacted <= this.position + 1)
      this.wrong(member, `reported ${this.position} as compacted, but the compacted revision is ${compacted}`);
    if (revision > this.position) this.position = revision;
  }

  private expectNothing(member: MemberId, upTo: Revision): void {
    for (let missed = this.position + 1; missed <= upTo; missed++)
      if (this.concerned(missed).length > 0) {
        this.wrong(member, `skipped revision ${missed} between ${this.position} and ${upTo}`);
        return;
      }
  }

  private concerned(revision: number): readonly KeyChange[] {
    const changes = this.history.changes[revision];
    if (!changes) return [];
    return changes.filter(({ current }) => this.ranges.some((range) => covers(range, current.key)));
  }

  private wrong(member: MemberId, message: string): void {
    this.world.violated('watches', `${this.name} on member ${member} ${message}`);
  }
}
