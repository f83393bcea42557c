import { present } from '../../../base/assert.js';
import type { Key } from '../../../base/ids.js';
import { type Publication, requiredPermissions, type VersionLabel } from '../../model/publication.js';
import { RELEASE_ROOT } from '../../model/releases/release.js';
import type { ReleasePlan } from '../../model/releases/rollout.js';
import { authorshipOf } from '../auth/authorship.js';
import { undoOfPublication } from '../changes/undo-rules.js';
import { attributeToCaller } from '../config/attribution.js';
import { checkPublication, growthOfPublication } from '../config/publication.js';
import { publicationFromMessage, publicationToMessage } from '../config/publication-message.js';
import { scopes } from '../gate.js';
import { checkPublicationQuota } from '../quotas/publication-quota.js';
import { beginRelease, checkRelease } from '../releases/releasing.js';
import { surchargeOf } from '../surcharge.js';
import type { CommandType } from './command-type.js';

export interface ReleaseBeginCommand extends Publication, VersionLabel {
  readonly kind: 'releaseBegin';
  /** Stored in the log as JSON. */
  readonly plan: ReleasePlan;
}

export const releaseBegin: CommandType<'releaseBegin', ReleaseBeginCommand> = {
  toMessage: (command) => ({ publication: publicationToMessage(command), plan: JSON.stringify(command.plan) }),
  fromMessage: ({ publication, plan }) => ({
    kind: 'releaseBegin',
    ...publicationFromMessage(present(publication ?? undefined, 'a release command must contain a publication')),
    plan: JSON.parse(plan) as ReleasePlan,
  }),
  validate: checkPublication,
  scope: (_parts, { changes, plan }) => scopes.publishing(changes, plan),
  timeline: { entries: ['release'] },
  undo: undoOfPublication,
  /** Starts a canary release. The release's id is the revision that this command creates. */
  apply(parts, command) {
    const error = checkRelease(parts, command) ?? checkPublicationQuota(parts, command, command.plan);
    if (error !== undefined) return error;
    const versions = beginRelease(parts, command, attributeToCaller(parts, command), command.plan, authorshipOf(parts));
    parts.keys.commit();
    return { kind: 'configPublish', versions };
  },
  missingPermission: (permissions, command) => requiredPermissions(command).find((each) => !permissions.allows(each)),
  growth(parts, command) {
    const growth = growthOfPublication(parts, command);
    const { changes, plan } = command;
    const record = Buffer.from(JSON.stringify([plan, changes.map(({ key }) => key)]));
    const ofRecord = surchargeOf(RELEASE_ROOT as Key, record);
    return { ...growth, kind: growth.kind === 'new' ? 'new' : 'change', surcharge: growth.surcharge + ofRecord };
  },
};
