/** Pure functions that decide which members have diverged, from the hashes they report for the same log index. */
import type { Index, MemberId } from '../../base/ids.js';
import { isQuorum } from '../../core/raft/quorum.js';
import type { Membership } from '../../core/raft/types.js';

/** A range of state machine record keys: from ≤ key < to. */
export interface Slice {
  readonly from: Uint8Array;
  /** The exclusive end key. If empty, the range covers as many records as one consistency check may read. */
  readonly to: Uint8Array;
}

export interface Difference {
  readonly member: MemberId;
  /**
   * 0 if the member's data differs from that of a majority of the voters. If no majority agrees, a positive group
   * number shared by members with the same data.
   */
  readonly side: number;
  /**
   * The last log index at which the member's data matched the other members' (0 if unknown), and the first at which it
   * did not.
   */
  readonly agreedIndex: Index;
  readonly index: Index;
  /** When the divergence was detected, by the leader's wall clock. */
  readonly foundAt: number;
  /** Set if the member applied the same changes, but its records on disk differ within this range. */
  readonly slice?: Slice | undefined;
}

/** The hash that one member reported. */
export interface ReportedHash {
  readonly hash: string;
  readonly agreedIndex: Index;
}

/** The hashes that the members reported for the log entry at `index`. */
export interface ReportedHashes {
  readonly index: Index;
  readonly hashes: ReadonlyMap<MemberId, ReportedHash>;
  readonly membership: Pick<Membership, 'voters' | 'outgoing'>;
  readonly wall: number;
  /** Set if the hashes cover this range of on-disk records. */
  readonly slice?: Slice | undefined;
}

export interface ComparisonResult {
  /** The known divergences. If they have not changed, this is the array instance that was passed in. */
  readonly differences: readonly Difference[];
  /** The members whose data is considered correct. */
  readonly correct: readonly MemberId[];
}

/**
 * Determines which members have diverged. Only a majority of all voters can decide which data is correct, because
 * members that are down or too old to compare could have either version. Later comparisons that lack a majority trust
 * the members that are not known to have diverged, provided that they agree and no tie is unresolved. Earlier findings
 * about members that did not respond are kept.
 */
export function findDifferences(comparison: ReportedHashes, known: readonly Difference[]): ComparisonResult {
  const groups = groupsOf(comparison.hashes);
  const correct = correctGroup(groups, comparison.membership, known);
  const differences = correct ? decided(comparison, correct, known) : undecided(comparison, groups, known);
  return { differences: equal(differences, known) ? known : differences, correct: correct ?? [] };
}

function groupsOf(hashes: ReportedHashes['hashes']): MemberId[][] {
  const groups = new Map<string, MemberId[]>();
  for (const [member, { hash }] of [...hashes].sort(([a], [b]) => a - b)) {
    const group = groups.get(hash);
    if (group) group.push(member);
    else groups.set(hash, [member]);
  }
  return [...groups.values()];
}

function correctGroup(
  groups: readonly MemberId[][],
  { voters, outgoing }: ReportedHashes['membership'],
  known: readonly Difference[],
): MemberId[] | undefined {
  const quorum = groups.find((group) => isQuorum(voters, outgoing, (id) => group.includes(id)));
  if (quorum) return quorum;
  const named = known.map(({ member }) => member);
  if (known.some(({ side }) => side > 0)) {
    // An earlier check found a divergence with no majority to decide which data was correct. That is resolved only if
    // all members involved match now.
    const [first, ...others] = groups;
    return others.length === 0 && named.every((id) => first?.includes(id)) ? first : undefined;
  }
  const trusted = groups.filter((group) => group.some((id) => !named.includes(id)));
  return trusted.length === 1 ? trusted[0] : undefined;
}

function decided(comparison: ReportedHashes, correct: readonly MemberId[], known: readonly Difference[]): Difference[] {
  const { hashes } = comparison;
  const correctSides = new Set(known.flatMap(({ member, side }) => (side > 0 && correct.includes(member) ? side : [])));
  const differences: Difference[] = [];
  for (const difference of known) {
    if (hashes.has(difference.member)) continue;
    // A diverged member that did not respond keeps its finding. If it was in one of several groups without a majority,
    // the new majority shows whether that group had the correct data.
    if (difference.side === 0 || correctSides.size === 0) differences.push(difference);
    else if (!correctSides.has(difference.side)) differences.push({ ...difference, side: 0 });
  }
  for (const [member, reported] of hashes)
    if (!correct.includes(member)) differences.push(differenceOf(comparison, member, reported, 0, known));
  return differences;
}

function undecided(
  comparison: ReportedHashes,
  groups: readonly MemberId[][],
  known: readonly Difference[],
): readonly Difference[] {
  if (groups.length < 2) return known;
  const { hashes } = comparison;
  const absent = known.filter(({ member }) => !hashes.has(member));
  const differences = absent.map((difference) =>
    difference.side === 0 ? difference : { ...difference, side: groups.length + difference.side },
  );
  for (const [i, group] of groups.entries())
    for (const member of group) {
      const reported = hashes.get(member);
      if (reported) differences.push(differenceOf(comparison, member, reported, i + 1, known));
    }
  return differences;
}

function differenceOf(
  { index, wall, slice }: ReportedHashes,
  member: MemberId,
  { agreedIndex }: ReportedHash,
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
