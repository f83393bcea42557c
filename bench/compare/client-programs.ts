/** The options and rounds of the benchmarks that run one client program on Quorate and on another store. */
import path from 'node:path';
import type { StoreKind } from '../cluster/cluster.js';
import { etcdWith } from '../cluster/etcd.js';
import { quorateWith } from '../cluster/quorate.js';
import { inTurns } from './turns.js';

export const commonOptions = {
  only: { type: 'string' },
  against: { type: 'string' },
  profile: { type: 'string' },
  help: { type: 'boolean', default: false },
} as const;

interface CommonValues {
  readonly only?: string | undefined;
  readonly against?: string | undefined;
  readonly profile?: string | undefined;
  readonly help: boolean;
}

/**
 * Returns the rows to run and the store to compare with. Exits after `--help`, for an invalid option, and if that store
 * is needed but missing.
 */
export function choose<Row extends { readonly name: string }>(
  { only, against, profile, help }: CommonValues,
  rows: readonly Row[],
  usageText: string,
): { readonly chosen: readonly Row[]; readonly other: StoreKind } {
  const names = only?.split(',') ?? rows.map(({ name }) => name);
  const chosen = rows.filter(({ name }) => names.includes(name));
  if (help || chosen.length !== names.length || !['leader', 'follower', undefined].includes(profile)) {
    console.log(usageText);
    process.exit(help ? 0 : 2);
  }
  const other = against === undefined ? etcdWith(false) : quorateWith({ checkout: path.resolve(against) });
  const missing = profile === undefined ? other.missing() : undefined;
  if (missing !== undefined) {
    console.error(missing);
    process.exit(2);
  }
  return { chosen, other };
}

/** Measures each side `rounds` times. Samples with the same index belong to the same round. */
export async function measureRounds<Side, Sample>(
  rounds: number,
  other: Side,
  own: Side,
  measure: (side: Side) => Promise<Sample>,
): Promise<{ readonly theirs: readonly Sample[]; readonly ours: readonly Sample[] }> {
  const [theirs, ours]: [Sample[], Sample[]] = [[], []];
  for await (const pair of inTurns(other, own, measure, () => ours.length === rounds)) {
    theirs.push(pair.old);
    ours.push(pair.new);
  }
  return { theirs, ours };
}
