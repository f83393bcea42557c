/** Indexes the links in the znodes' records. It is derived from the records and not stored. */
import type { Key } from '../../../../base/ids.js';
import type { InstanceLink } from '../../../model/znode.js';
import { parentOf } from '../../../model/znode-path.js';
import { memoryOfLink } from '../../footprint.js';

export class LinkIndex {
  memoryBytes = 0;
  private readonly byInstance = new Map<Key, readonly Key[]>();
  private readonly hiddenByParent = new Map<Key, number>();

  get isEmpty(): boolean {
    return this.byInstance.size === 0;
  }

  /** The number of hidden children of each znode that has any. */
  get hidden(): ReadonlyMap<Key, number> {
    return this.hiddenByParent;
  }

  /** Returns the paths of the znodes that stand for an instance, sorted so that all members agree. */
  pathsOf(instance: Key): readonly Key[] {
    return this.byInstance.get(instance) ?? [];
  }

  replace(path: Key, before: InstanceLink | undefined, after: InstanceLink | undefined): void {
    if (before === after) return;
    if (before) this.count(path, before, -1);
    if (after) this.count(path, after, 1);
  }

  private count(path: Key, { kind, instance }: InstanceLink, sign: 1 | -1): void {
    this.memoryBytes += sign * memoryOfLink(instance);
    const known = this.pathsOf(instance);
    const paths = sign > 0 ? known.concat(path).sort() : known.filter((each) => each !== path);
    if (paths.length > 0) this.byInstance.set(instance, paths);
    else this.byInstance.delete(instance);
    if (kind !== 'hidden') return;
    const parent = parentOf(path);
    const hidden = (this.hiddenByParent.get(parent) ?? 0) + sign;
    if (hidden > 0) this.hiddenByParent.set(parent, hidden);
    else this.hiddenByParent.delete(parent);
  }
}
