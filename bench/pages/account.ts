/**
 * Which part of the members' work is for pages. Profiles of the same members under the same load tell it: whatever has code on its stack, however deep, from a
 * file that never ran while no page was open. No list says which files these are, so none can be forgotten.
 */
import type { Estimate } from '../compare/statistics.js';
import { type CpuProfile, fileName } from '../profile/cpu-profile.js';

export interface Account {
  /** Of all samples with a stack, with its 95 % interval. */
  readonly share: Estimate;
  /** The outermost such file of each stack with its share, the largest first. */
  readonly files: readonly (readonly [string, number])[];
}

/** The time is cut into so many, and the interval comes from how they differ. Pages work in bursts, so it is one of the mean: a median would leave them out. */
const parts = 6;
/** Student's t for five degrees of freedom. */
const t95 = 2.571;

/** These have no stack. Left out, the work in them is shared like all other. */
const stackless = new Set(['(root)', '(idle)', '(program)', '(garbage collector)']);

/** @param without one of each member @param withPages the same, all of the same time */
export function accountOf(without: readonly CpuProfile[], withPages: readonly CpuProfile[]): Account {
  const usual = new Set(without.flatMap(({ nodes }) => nodes.map(({ callFrame }) => callFrame.url))).add('');
  const counts = Array.from({ length: parts }, () => ({ all: 0, ofPages: 0 }));
  const byFile = new Map<string, number>();
  for (const profile of withPages) {
    const owners = ownersOf(profile, usual);
    const lengthUs = sum(profile.timeDeltas);
    let atUs = 0;
    // Samples count, not the time between them: in that the thread may have waited for a processor.
    for (const [i, id] of profile.samples.entries()) {
      atUs += profile.timeDeltas[i] ?? 0;
      const count = counts[Math.max(0, Math.ceil((parts * atUs) / lengthUs) - 1)] ?? counts.at(-1);
      const owner = owners.get(id);
      if (!count || owner === undefined) continue;
      count.all++;
      if (owner === '') continue;
      count.ofPages++;
      byFile.set(owner, (byFile.get(owner) ?? 0) + 1);
    }
  }
  const all = sum(counts.map((count) => count.all));
  const middle = sum(counts.map(({ ofPages }) => ofPages)) / all;
  const squares = sum(counts.map((count) => (count.ofPages - middle * count.all) ** 2));
  const margin = (t95 * Math.sqrt((squares * parts) / (parts - 1))) / all;
  return {
    share: { middle, low: Math.max(0, middle - margin), high: middle + margin },
    files: [...byFile].map(([url, count]) => [fileName(url), count / all] as const).sort((a, b) => b[1] - a[1]),
  };
}

/** For each node with a stack the outermost file in it that is not usual; '' if there is none. */
function ownersOf({ nodes }: CpuProfile, usual: ReadonlySet<string>): Map<number, string> {
  const byId = new Map(nodes.map((node) => [node.id, node]));
  const owners = new Map<number, string>();
  const visit = (id: number, above: string): void => {
    const node = byId.get(id);
    if (!node) return;
    const { url, functionName } = node.callFrame;
    const owner = above || (usual.has(url) ? '' : url);
    if (!stackless.has(functionName)) owners.set(id, owner);
    for (const child of node.children ?? []) visit(child, owner);
  };
  if (nodes[0]) visit(nodes[0].id, '');
  return owners;
}

function sum(values: readonly number[]): number {
  return values.reduce((all, value) => all + value, 0);
}

/** @param worst percent */
export function verdictOf({ low, high }: Estimate, worst: number): 'within' | 'beyond' | 'undecided' {
  if (100 * high <= worst) return 'within';
  return 100 * low > worst ? 'beyond' : 'undecided';
}
