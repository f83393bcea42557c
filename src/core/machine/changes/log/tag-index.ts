import { HashChains, localHash, NONE } from '../../../../base/collections/hash-chains.js';

/** Finds the positions of a log by tag. Those of removed items stay until the next compaction. */
export class TagIndex {
  private chains = new HashChains(0);
  private positions = new Int32Array(0);

  add(tag: string, at: number): void {
    const { size, capacity } = this.chains;
    if (size === capacity) this.rebuild((each) => each, size);
    this.positions[this.chains.add(localHash(tag))] = at;
  }

  /** Returns the positions that may have the tag, in ascending order. */
  candidatesOf(tag: string): number[] {
    const found: number[] = [];
    this.chains.find(localHash(tag), (row) => {
      const at = this.positions[row] ?? NONE;
      if (at !== found.at(-1)) found.push(at);
      return false;
    });
    return found.reverse();
  }

  /** @param moved the new position of each old one, or NONE */
  compact(moved: Int32Array): void {
    let kept = 0;
    for (let row = 0; row < this.chains.size; row++) if (moved[this.positions[row] ?? NONE] !== NONE) kept++;
    this.rebuild((at) => moved[at] ?? NONE, kept);
  }

  private rebuild(move: (at: number) => number, kept: number): void {
    const { chains, positions } = this;
    this.chains = new HashChains(kept + (kept >> 4) + 16);
    this.positions = new Int32Array(this.chains.capacity);
    for (let row = 0; row < chains.size; row++) {
      const at = move(positions[row] ?? NONE);
      if (at !== NONE) this.positions[this.chains.add(chains.hashOf(row))] = at;
    }
  }
}
