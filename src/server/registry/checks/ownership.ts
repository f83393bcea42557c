/**
 * Which member runs which check: highest random weight (rendezvous hashing; Thaler, Ravishankar 1998). Members that know of the same live ones agree without
 * a word, the work is spread evenly, and when a member goes or comes only its own share moves.
 */
import { mix } from '../../../base/hash.js';
import type { MemberId } from '../../../base/ids.js';

/**
 * @param hash of the key of the instance
 * @param members those that are alive, in any order. Undefined: there is none.
 */
export function ownerOf(hash: number, members: readonly MemberId[]): MemberId | undefined {
  let owner: MemberId | undefined;
  let most = -1;
  for (const member of members) {
    const weight = weightOf(hash, member);
    if (weight < most || (weight === most && owner !== undefined && member > owner)) continue;
    owner = member;
    most = weight;
  }
  return owner;
}

function weightOf(hash: number, member: MemberId): number {
  return mix(mix(hash ^ mix(member)) ^ Math.floor(member / 2 ** 32));
}
