/** Starts a canary release. Shared by all commands that create one. */

import { present } from '../../../base/assert.js';
import { limits } from '../../../base/limits.js';
import type { Authorship } from '../../model/authorship.js';
import { message } from '../../model/messages/message.js';
import type { ConfigChange, Publication } from '../../model/publication.js';
import type { ReleasedVersion } from '../../model/releases/release.js';
import type { ReleasePlan } from '../../model/releases/rollout.js';
import type { Attribution } from '../config/attribution.js';
import { checkSameLayers } from '../config/layering.js';
import { addVersion } from '../config/publishing.js';
import { failure, levelTooLow } from '../failure.js';
import type { Parts } from '../parts.js';
import { abortReplaced, replacedBy } from '../releases/conflicts.js';
import { replaySince } from '../replay-levels.js';
import type { ErrorResult } from '../types.js';

/** The checks that a release needs in addition to checkPublication. */
export function checkRelease(parts: Parts, publication: Publication): ErrorResult | undefined {
  const { releases, level } = parts;
  if (level < replaySince.releases) return levelTooLow('releases need all members to know them');
  const [first, ...others] = publication.changes;
  if (!first) return failure('INVALID_FIELD', message('emptyRelease'), { field: 'changes' });
  const { namespace } = first;
  const outside = others.find((change) => change.namespace !== namespace);
  if (outside) {
    const name = `${outside.namespace}/${outside.key}`;
    return failure(
      'INVALID_FIELD',
      message(outside.derived ? 'dependentOutsideNamespace' : 'outsideNamespace', name, namespace),
      {
        field: 'changes',
      },
    );
  }
  const relayered = checkSameLayers(parts, publication);
  if (relayered) return relayered;
  if (replacedBy(parts, publication).length > 0) return undefined;
  if (releases.openCount >= limits.openReleases) return tooMany('', limits.openReleases);
  const isFull = releases.open(namespace).length >= limits.openReleasesPerNamespace;
  return isFull ? tooMany(namespace, limits.openReleasesPerNamespace) : undefined;
}

/** @param namespace empty for the cluster's limit */
function tooMany(namespace: string, max: number): ErrorResult {
  return failure('TOO_MANY_RELEASES', message('tooManyReleases', namespace, max));
}

/**
 * Writes a validated publication as a release. The open revision becomes the release's id.
 * @returns the new version of each changed document
 */
export function beginRelease(
  parts: Parts,
  publication: Publication,
  label: Attribution,
  plan: ReleasePlan,
  madeBy: Authorship | undefined,
): number[] {
  abortReplaced(parts, publication, label);
  const id = parts.keys.revision + 1;
  const versions = publication.changes.map((change) => addReleased(parts, change, label, id));
  const pinned = parts.level >= replaySince.canaryAccuracy;
  parts.releases.write({
    namespace: present(publication.changes[0], 'a release must contain at least one change').namespace,
    id,
    versions,
    steps: plan.steps,
    admissions: [{ step: 0, limit: plan.limit, revision: id, pins: pinned ? plan.pins : undefined }],
    ...(pinned && { pinned }),
    salt: plan.salt,
    guard: plan.guard,
    author: label.author,
    comment: label.comment,
    beganAtMs: parts.wallMs,
    state: 'RUNNING',
    movedAt: id,
    movedAtMs: parts.wallMs,
    movedBy: label.author,
    byGuard: false,
    why: '',
    // At level 22, it must precede the fields that can be undefined, which a restarted member would add after it.
    ...(madeBy && { madeBy }),
    user: label.user,
    commit: label.commit,
    movedByUser: label.user,
  });
  return versions.map(({ version }) => version);
}

function addReleased(parts: Parts, change: ConfigChange, label: Attribution, id: number): ReleasedVersion {
  const { namespace, key, derived } = change;
  const base = parts.documents.stableVersion(namespace, key);
  const takenBackAt = parts.releases.canaryState(namespace, key)?.takenBackAt ?? 0;
  return { key, version: addVersion(parts, change, label, id), base, takenBackAt, ...(derived && { derived }) };
}
