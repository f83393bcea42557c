/**
 * Checks linearizability. Revisions give a total order, so no search is needed: a request is ordered after every
 * response that preceded it, each response matches the history at its revision, and no two writes share a revision.
 */
import { QuorateError } from '../../../src/base/errors.js';
import type { MemberId, Revision } from '../../../src/base/ids.js';
import type { StateMachine } from '../../../src/core/machine/state-machine.js';
import type { RangeQuery } from '../../../src/core/machine/types.js';
import type { KeyRange } from '../../../src/replica/watch/types.js';
import { type History, sameVersion } from '../history.js';
import type { World } from '../world.js';

export class Linearizable {
  /** The highest revision returned to any client. */
  floor = 1 as Revision;
  reads = 0;

  constructor(
    private readonly world: World,
    private readonly history: History,
  ) {}

  /**
   * @param floor the value of `floor` when the request was sent
   * @param changed whether the write created a revision
   * @param repeatable whether the response may be that of an earlier attempt
   */
  onWritten(tag: string, floor: Revision, revision: Revision, changed: boolean, repeatable: boolean): void {
    const before = repeatable ? false : changed ? revision <= floor : revision < floor;
    if (before)
      this.world.violated(
        'linearizable',
        `${tag} got revision ${revision}, but ${floor} was returned before it was sent`,
      );
    this.saw(revision);
  }

  onRead(member: MemberId, floor: Revision, revision: Revision): void {
    this.reads++;
    if (revision < floor)
      this.world.violated(
        'linearizable',
        `member ${member} served a read at revision ${revision}, but ${floor} was returned earlier`,
      );
    this.saw(revision);
  }

  /** Compares a range read with the history. If `at` is 0, reads at the current revision. */
  checkRange(member: MemberId, machine: StateMachine, range: KeyRange, at: Revision): void {
    const compacted = machine.compactedIn(range.key, range.end);
    let found: ReturnType<StateMachine['range']>;
    try {
      found = machine.range({ ...everything, ...range, revision: at });
    } catch (error) {
      if (!(error instanceof QuorateError)) throw error;
      const right =
        error.reason === 'REVISION_COMPACTED'
          ? at !== 0 && at < compacted
          : error.reason === 'REVISION_IN_FUTURE' && at > machine.revision;
      if (!right)
        this.world.violated('linearizable', `member ${member} rejected a read at revision ${at}: ${error.message}`);
      return;
    }
    if (at !== 0 && at < compacted)
      this.world.violated(
        'linearizable',
        `member ${member} served a read at revision ${at}, but has compacted up to ${compacted}`,
      );
    const expected = this.history.range(range, at === 0 ? machine.revision : at);
    const same =
      found.items.length === expected.length && found.items.every((item, i) => sameVersion(item, expected[i] ?? item));
    if (!same)
      this.world.violated(
        'linearizable',
        `member ${member} returned ${found.items.length} keys from ${range.key} at revision ${at || machine.revision} that differ from the ${expected.length} in the history`,
      );
  }

  checkDocument(member: MemberId, machine: StateMachine, namespace: string, key: string): void {
    const found = machine.config(namespace, key);
    const expected = this.history.document(`${namespace}/${key}`, machine.revision);
    const version = expected?.deleted ? undefined : expected?.version;
    if (found?.version !== version || (found && found.author !== expected?.tag))
      this.world.violated(
        'linearizable',
        `member ${member} has version ${found?.version} of ${key} by ${found?.author} at revision ${machine.revision}, but the history has version ${version} by ${expected?.tag}`,
      );
  }

  private saw(revision: Revision): void {
    if (revision > this.floor) this.floor = revision;
  }
}

export const everything: RangeQuery = {
  kind: 'range',
  key: '' as RangeQuery['key'],
  end: undefined,
  limit: 0,
  revision: 0 as Revision,
  sortOrder: 'none',
  sortTarget: 'key',
  keysOnly: false,
  countOnly: false,
  minModRevision: 0 as Revision,
  maxModRevision: 0 as Revision,
  minCreateRevision: 0 as Revision,
  maxCreateRevision: 0 as Revision,
};
