/** Adds what the cluster knows about a write to what its caller stated. */

import type { DocumentName } from '../../model/config-keys.js';
import type { VersionLabel } from '../../model/publication.js';
import type { Parts } from '../parts.js';
import { replaySince } from '../replay-levels.js';
import { signatureOf } from './approvals.js';

/** The metadata that the history records. Every write needs one, so none can omit the user. */
export interface Attribution extends VersionLabel {
  readonly user: string | undefined;
  /** The documents that are rolled back, each with the version that it returns to. */
  readonly restored?: readonly (DocumentName & { readonly version: number })[] | undefined;
}

/** Returns the user to record for the current command, or undefined if its caller is anonymous. */
export function callingUser(parts: Parts): string | undefined {
  return parts.level >= replaySince.provenance ? signatureOf(parts)?.user : undefined;
}

export function attributeToCaller(parts: Parts, label: VersionLabel, restored?: Attribution['restored']): Attribution {
  return attributeTo(callingUser(parts), parts, label, restored);
}

/** The user is also the author, unless the label states one. */
export function attributeTo(
  user: string | undefined,
  { level }: Parts,
  { author, comment, publishedAtMs, commit }: VersionLabel,
  restored?: Attribution['restored'],
): Attribution {
  if (level < replaySince.provenance) return { author, comment, publishedAtMs, user: undefined };
  return { author: author || (user ?? ''), comment, publishedAtMs, user, commit, restored };
}
