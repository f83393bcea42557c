/** Pure functions that decide which members have diverged, from the hashes they report for the same log index. */
import type { Index, MemberId } from '../../base/ids.js';
import { isQuorum } from '../../core/raft/quorum.js';
import type { Membership } from '../../core/raft/types.js';

/** A range of state machine record keys: from ≤ key < to. */
export interface Slice {
  readonly from: Uint8Array;
  /** If empty, the range extends to the maximum slice size. */
  readonly to: Uint8Array;
}

export interface Difference {
  readonly member: MemberId;
  /**
   * 0 if the member differs from a majority of the voters. Otherwise there is no majority, and members with the same
   * number have the same data.
   */
  readonly side: number;
  /** The last index at which the member matched the others (0 if unknown), and the first at which it did not. */
  readonly agreedIndex: Index;
  readonly index: Index;
  /** When the divergence was detected, by the leader's wall clock. */
  readonly foundAt: number;
  /** Set if the member applied the same changes, but its records on disk differ within this range. */
  readonly slice?: Slice | undefined;
}

/** The hash that one member reported. */
export interface Held {
  readonly hash: string;
  readonly agreedIndex: Index;
}

/** The hashes that the members reported for the log entry at `index`. */
export interface Comparison {
  readonly index: Index;
  readonly held: ReadonlyMap<MemberId, Held>;
  readonly membership: Pick<Membership, 'voters' | 'outgoing'>;
  readonly wall: number;
  /** Set if the hashes cover this range of on-disk records. */
  readonly slice?: Slice | undefined;
}

export interface Judgement {
  /** The same array instance as before if nothing has changed. */
  readonly differences: readonly Difference[];
  /** The members whose data is considered correct. */
  readonly right: readonly MemberId[];
}

/**
 * Only a majority of all voters can decide which data is correct, because members that are down or too old to compare
 * could be on either side. After such a decision, members that matched the majority stand in for it while others are
 * down. Earlier findings about members that did not respond are kept.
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
    // It is unknown which side was correct, but that no longer matters if all of them match now.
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
    // This member was on one side of a tie, and the new majority shows whether that side was correct.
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
