/**
 * Assigns checks to members by rendezvous hashing (highest random weight; Thaler and Ravishankar, 1998). Members that
 * see the same live members agree without coordination. Work is spread evenly, and when a member joins or leaves, only
 * its own share moves.
 */
import { mix } from '../../../base/hash.js';
import type { MemberId } from '../../../base/ids.js';

/**
 * Returns the member that owns a check, or undefined if there are no members.
 * @param hash the hash of the instance's key
 * @param members the live members, in any order
 */
export function ownerOf(hash: number, members: readonly MemberId[]): MemberId | undefined {
  let owner: MemberId | undefined;
  let maxWeight = -1;
  for (const member of members) {
    const weight = weightOf(hash, member);
    if (weight < maxWeight || (weight === maxWeight && owner !== undefined && member > owner)) continue;
    owner = member;
    maxWeight = weight;
  }
  return owner;
}

function weightOf(hash: number, member: MemberId): number {
  return mix(mix(hash ^ mix(member)) ^ Math.floor(member / 2 ** 32));
}
