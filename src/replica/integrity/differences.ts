/** Who holds something else than the others: pure judgement of what members said they hold after one and the same entry. */
import type { Index, MemberId } from '../../base/ids.js';
import { isQuorum } from '../../core/raft/quorum.js';
import type { Membership } from '../../core/raft/types.js';

/** Keys within the machine's image: from ≤ key < to. */
export interface Slice {
  readonly from: Uint8Array;
  /** Empty: as far as a slice goes. */
  readonly to: Uint8Array;
}

export interface Difference {
  readonly member: MemberId;
  /** 0: a majority of the voters holds something else. Otherwise none has a majority; members with the same number hold the same. */
  readonly side: number;
  /** The last entry after which it was seen to hold the same as the others (0: not known), and the first after which it did not. */
  readonly agreedIndex: Index;
  readonly index: Index;
  /** Wall clock of the leader that found it. */
  readonly foundAt: number;
  /** It applied the same, but has something else on its disk, among these records. */
  readonly slice?: Slice | undefined;
}

/** What a member said. */
export interface Held {
  readonly hash: string;
  readonly agreedIndex: Index;
}

/** What members hold after the entry at `index`. */
export interface Comparison {
  readonly index: Index;
  readonly held: ReadonlyMap<MemberId, Held>;
  readonly membership: Pick<Membership, 'voters' | 'outgoing'>;
  readonly wall: number;
  /** Compared is what is on disk. */
  readonly slice?: Slice | undefined;
}

export interface Judgement {
  /** The same array as before if nothing has changed. */
  readonly differences: readonly Difference[];
  /** Those that hold what is right, as far as anybody can tell. */
  readonly right: readonly MemberId[];
}

/**
 * Only a majority of all voters tells who is right: members that are down, or of a version that does not compare, may side with either. Once it has told,
 * whoever agrees with it speaks for it while others are away. What is known of members that said nothing stays.
 */
export function judge(comparison: Comparison, known: readonly Difference[]): Judgement {
  const groups = groupsOf(comparison.held);
  const right = rightOf(groups, comparison.membership, known);
  const differences = right ? decided(comparison, right, known) : undecided(comparison, groups, known);
  return { differences: equal(differences, known) ? known : differences, right: right ?? [] };
}

function groupsOf(held: Comparison['held']): MemberId[][] {
  const groups = new Map<string, MemberId[]>();
  for (const [member, { hash }] of [...held].sort(([a], [b]) => a - b)) {
    const group = groups.get(hash);
    if (group) group.push(member);
    else groups.set(hash, [member]);
  }
  return [...groups.values()];
}

function rightOf(
  groups: readonly MemberId[][],
  { voters, outgoing }: Comparison['membership'],
  known: readonly Difference[],
): MemberId[] | undefined {
  const quorum = groups.find((group) => isQuorum(voters, outgoing, (id) => group.includes(id)));
  if (quorum) return quorum;
  const named = known.map(({ member }) => member);
  if (known.some(({ side }) => side > 0)) {
    // Nobody knows who was right, but when all of them hold the same now, it does not matter any more.
    const [first, ...others] = groups;
    return others.length === 0 && named.every((id) => first?.includes(id)) ? first : undefined;
  }
  const trusted = groups.filter((group) => group.some((id) => !named.includes(id)));
  return trusted.length === 1 ? trusted[0] : undefined;
}

function decided(comparison: Comparison, right: readonly MemberId[], known: readonly Difference[]): Difference[] {
  const { held } = comparison;
  const rightSides = new Set(known.flatMap(({ member, side }) => (side > 0 && right.includes(member) ? side : [])));
  const differences: Difference[] = [];
  for (const difference of known) {
    if (held.has(difference.member)) continue;
    // It was on a side before there was a majority, and now that says which side was right.
    if (difference.side === 0 || rightSides.size === 0) differences.push(difference);
    else if (!rightSides.has(difference.side)) differences.push({ ...difference, side: 0 });
  }
  for (const [member, said] of held)
    if (!right.includes(member)) differences.push(differenceOf(comparison, member, said, 0, known));
  return differences;
}

function undecided(
  comparison: Comparison,
  groups: readonly MemberId[][],
  known: readonly Difference[],
): readonly Difference[] {
  if (groups.length < 2) return known;
  const { held } = comparison;
  const absent = known.filter(({ member }) => !held.has(member));
  const differences = absent.map((difference) =>
    difference.side === 0 ? difference : { ...difference, side: groups.length + difference.side },
  );
  for (const [i, group] of groups.entries())
    for (const member of group) {
      const said = held.get(member);
      if (said) differences.push(differenceOf(comparison, member, said, i + 1, known));
    }
  return differences;
}

function differenceOf(
  { index, wall, slice }: Comparison,
  member: MemberId,
  { agreedIndex }: Held,
  side: number,
  known: readonly Difference[],
): Difference {
  const before = known.find((difference) => difference.member === member);
  return before ? { ...before, side } : { member, side, agreedIndex, index, foundAt: wall, ...(slice && { slice }) };
}

function equal(some: readonly Difference[], others: readonly Difference[]): boolean {
  return (
    some.length === others.length &&
    some.every(({ member, side }) => others.some((other) => other.member === member && other.side === side))
  );
}
