/** One page of a comparison between two namespaces. */

import { type Interval, RangeSet } from '../../../base/collections/range-set.js';
import type { Revision } from '../../../base/ids.js';
import { limits } from '../../../base/limits.js';
import { prefixEnd } from '../../../base/ranges.js';
import type { StateMachine } from '../../../core/machine/state-machine.js';
import { configKey, configPrefix, parseConfigKey } from '../../../core/model/config-keys.js';
import { coveredKeys } from '../../../core/model/config-schema.js';
import { need } from '../../../core/model/grant.js';
import type { ComparedDocument } from '../../../wire/proto/plain-comparison.js';
import type { Access } from '../../call/access.js';
import { KeyCursor } from '../../paging/key-cursor.js';
import type { TimedPage } from '../../paging/timed-page.js';
import { keysBelow } from '../../paging/walk.js';
import { compareDocument } from './compare-document.js';
import type { Direction } from './copied-content.js';
import { memberInspector } from './member-inspector.js';

interface Scope extends Direction {
  /** Keys, or prefixes followed by `*`. */
  readonly patterns: readonly string[];
  /** The last key of the previous page. */
  readonly after: string | undefined;
  readonly revision: Revision;
  readonly pageSize: number;
}

export class ComparisonPage implements TimedPage {
  readonly documents: ComparedDocument[] = [];
  identical = 0;
  /** The last key that was read. */
  last = '';
  private bytes = 0;
  private readonly cursors: readonly KeyCursor[];

  constructor(
    private readonly call: Access,
    private readonly scope: Scope,
  ) {
    const { source, target, patterns, after, revision } = scope;
    const readableIn = (namespace: string) =>
      call.permissions.readableKeys
        .intersection(keysBelow(configPrefix(namespace, ''), after && `${configKey(namespace, after)}\0`))
        .intersection(new RangeSet(patterns.map((pattern) => intervalOf(namespace, pattern))));
    // A key that is readable on one side only is left out: any state would tell something about the other side.
    const inSource = readableIn(source).intersection(moved(readableIn(target), target, source));
    this.cursors = [inSource, moved(inSource, source, target)].map((set) => new KeyCursor(set, revision));
  }

  get isFull(): boolean {
    return this.documents.length >= this.scope.pageSize || this.bytes >= limits.pageBytes;
  }

  step(machine: StateMachine): boolean {
    const key = this.takeKey(machine);
    if (key === undefined) return false;
    this.last = key;
    const { call, scope } = this;
    const namespaces = [scope.source, scope.target];
    // The caller may have lost a permission since the page was started.
    if (!namespaces.every((namespace) => call.permissions.allows(need.document('read', namespace, key)))) return true;
    const [from, to] = namespaces.map((namespace) => machine.config(namespace, key, scope.revision));
    const compared = compareDocument(memberInspector(call, scope), scope, key, from, to);
    if (compared) {
      this.documents.push(compared);
      this.bytes += Buffer.byteLength(JSON.stringify(compared));
    } else this.identical++;
    return true;
  }

  /** Returns the lowest remaining key of either namespace. */
  private takeKey(machine: StateMachine): string | undefined {
    const keys = this.cursors.map((cursor) => {
      const next = cursor.peek(machine);
      return next && parseConfigKey(next)?.key;
    });
    const [lowest] = keys.toSorted();
    for (const [at, cursor] of this.cursors.entries()) if (keys[at] === lowest) cursor.take(machine);
    return lowest;
  }
}

function intervalOf(namespace: string, pattern: string): Interval {
  const { key, end } = coveredKeys({ namespace, pattern });
  return [key, end];
}

/** Maps a set of one namespace's raw keys to the same documents in another namespace. */
function moved({ intervals }: RangeSet, from: string, to: string): RangeSet {
  const [fromRoot, toRoot] = [configPrefix(from, ''), configPrefix(to, '')];
  const move = (key: string) => (key.startsWith(fromRoot) ? toRoot + key.slice(fromRoot.length) : prefixEnd(toRoot));
  return new RangeSet(intervals.map(([start, bound]) => [move(start), move(bound)]));
}
