/** The drill's oracle: its own record of the changes that the cluster has acknowledged. */

export interface Reading {
  /** The document's value, if the reader follows it. Each change publishes a higher number. */
  readonly value?: number;
  /** The addresses of the service's instances. */
  readonly instances: readonly string[];
  /** The age that the reader reports. 0 claims that its data is current. */
  readonly ageMs?: number;
}

export type Change =
  | { readonly kind: 'publish'; readonly value: number }
  | { readonly kind: 'add' | 'remove'; readonly address: string };

function reflects({ value, instances }: Reading, change: Change): boolean {
  if (change.kind === 'publish') return value === undefined || value >= change.value;
  return instances.includes(change.address) === (change.kind === 'add');
}

export class History {
  private readonly changes: (Change & { readonly atMs: number })[] = [];

  acknowledged(change: Change): void {
    this.changes.push({ ...change, atMs: performance.now() });
  }

  /** Returns the true age of a reading: the time since the first change that it lacks, or 0. */
  ageOf(reading: Reading, atMs: number): number {
    const isUndone = (change: Change) =>
      change.kind === 'add' && this.changes.some((each) => each.kind === 'remove' && each.address === change.address);
    const missed = this.changes.find((change) => !reflects(reading, change) && !isUndone(change));
    return Math.max(0, atMs - (missed?.atMs ?? atMs));
  }

  /** Returns the longest time in a period during which no change was acknowledged. */
  longestPause(fromMs: number, toMs: number): number {
    const times = [fromMs, ...this.changes.map(({ atMs }) => atMs).filter((atMs) => atMs > fromMs && atMs < toMs)];
    return Math.max(...times.map((atMs, i) => (times[i + 1] ?? toMs) - atMs));
  }
}
