import { type Authorship, joinAuthorship } from '../../model/authorship.js';
import type { Parts } from '../parts.js';
import { replaySince } from '../replay-levels.js';

/** Returns the credentials to record for the current command, or undefined below their feature level. */
export function authorshipOf({ auth, level, principal }: Parts): Authorship | undefined {
  if (level < replaySince.authorship) return undefined;
  const holder = auth.holderOf(principal);
  if (!holder) return [];
  // A derived token lasts an hour, and it is its rule that gets revoked.
  const token = holder.token?.derived ? auth.holderOf(holder.token.derived.parent)?.token : holder.token;
  return joinAuthorship([{ user: holder.user.name, token: token?.name ?? '' }], token?.madeBy);
}

/** Like authorshipOf, as a field to spread into a record. */
export function madeByCaller(parts: Parts): { readonly madeBy?: Authorship } {
  const madeBy = authorshipOf(parts);
  return madeBy ? { madeBy } : {};
}
