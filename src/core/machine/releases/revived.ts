import type { Parts } from '../parts.js';
import { replaySince } from '../replay-levels.js';
import { pause } from './moves.js';

/** Stored in the release, so changing it needs a feature level. */
const why = 'the cluster went back to an earlier state, so this release may have been aborted since';

/** Pauses the running releases after a fork. The abandoned era may have found that they do harm. */
export function pauseRevivedReleases(parts: Parts, atMs: number): void {
  if (parts.level < replaySince.restoreInPlace) return;
  // The entry that starts an era has no time of its own.
  parts.wallMs = atMs;
  for (const release of parts.releases.open()) {
    if (release.state === 'WAITING') continue;
    pause(parts, release, { movedBy: '', byGuard: false, why });
    parts.keys.commit();
  }
}
