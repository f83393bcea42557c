/**
 * Divides the positions of a log into groups, such as namespaces. A group is a row number. It stores no name, because
 * its items have that already.
 */
import { HashChains, NONE } from '../../../../base/collections/hash-chains.js';

export class LogGroups {
  private readonly chains: HashChains;
  // By group.
  private readonly weights: Int32Array;
  private readonly oldest: Int32Array;
  private readonly newest: Int32Array;
  // By position.
  private readonly groups: Int32Array;
  private readonly older: Int32Array;
  private readonly newer: Int32Array;
  private occupied = 0;

  /** Rows and positions are not reused. Call `compacted` when the positions run out. */
  constructor(rows = 0, positions = 0) {
    this.chains = new HashChains(rows);
    this.weights = new Int32Array(rows);
    this.oldest = new Int32Array(rows).fill(NONE);
    this.newest = new Int32Array(rows).fill(NONE);
    this.groups = new Int32Array(positions);
    this.older = new Int32Array(positions);
    this.newer = new Int32Array(positions);
  }

  /** The number of rows, including those of groups that have become empty. */
  get rows(): number {
    return this.chains.size;
  }

  /** Returns the group whose newest position `matches`, or NONE. */
  find(hash: number, matches: (at: number) => boolean): number {
    return this.chains.find(hash, (group) => this.newestOf(group) !== NONE && matches(this.newestOf(group)));
  }

  open(hash: number): number {
    this.occupied++;
    return this.chains.add(hash);
  }

  groupAt(at: number): number {
    return this.groups[at] ?? NONE;
  }

  weightOf(group: number): number {
    return this.weights[group] ?? 0;
  }

  oldestOf(group: number): number {
    return this.oldest[group] ?? NONE;
  }

  newestOf(group: number): number {
    return this.newest[group] ?? NONE;
  }

  /** Returns the previous position in the same group, or NONE. */
  before(at: number): number {
    return this.older[at] ?? NONE;
  }

  add(group: number, at: number, weight: number): void {
    const last = this.newestOf(group);
    this.groups[at] = group;
    this.older[at] = last;
    this.newer[at] = NONE;
    if (last === NONE) this.oldest[group] = at;
    else this.newer[last] = at;
    this.newest[group] = at;
    this.weights[group] = this.weightOf(group) + weight;
  }

  remove(at: number, weight: number): void {
    const group = this.groupAt(at);
    const older = this.before(at);
    const newer = this.newer[at] ?? NONE;
    if (older === NONE) this.oldest[group] = newer;
    else this.newer[older] = newer;
    if (newer === NONE) this.newest[group] = older;
    else this.older[newer] = older;
    if (older === NONE && newer === NONE) this.occupied--;
    this.weights[group] = this.weightOf(group) - weight;
  }

  /**
   * @param moved the new position of each old one, or NONE
   * @param weights by new position
   * @returns the same groups in other rows, and the new row of each old one
   */
  compacted(moved: Int32Array, weights: Int32Array, room: number): { groups: LogGroups; rows: Int32Array } {
    const groups = new LogGroups(this.occupied + room, weights.length);
    const rows = new Int32Array(this.rows).fill(NONE);
    for (let from = 0; from < moved.length; from++) {
      const to = moved[from] ?? NONE;
      if (to === NONE) continue;
      const old = this.groupAt(from);
      if (rows[old] === NONE) rows[old] = groups.open(this.chains.hashOf(old));
      groups.add(rows[old] ?? NONE, to, weights[to] ?? 0);
    }
    return { groups, rows };
  }
}
