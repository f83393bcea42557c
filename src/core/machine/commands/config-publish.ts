import { since } from '../../../base/levels.js';
import { type Publication, requiredPermissions, type VersionLabel } from '../../model/publication.js';
import { undoOfPublication } from '../changes/undo-rules.js';
import { attributeToCaller } from '../config/attribution.js';
import { withCurrentTypes } from '../config/kept-types.js';
import { checkPublication, growthOfPublication, writePublication } from '../config/publication.js';
import { publicationFromMessage, publicationToMessage } from '../config/publication-message.js';
import { checkRestoring, checkRollbackQuota, isRollback, restoredBy, scopeOfRollback } from '../config/rollback.js';
import { scopes } from '../gate.js';
import type { Parts } from '../parts.js';
import { checkPublicationQuota } from '../quotas/publication-quota.js';
import type { ErrorResult } from '../types.js';
import type { CommandType } from './command-type.js';
import { missingForMove } from './release-move.js';

export interface ConfigPublishCommand extends Publication, VersionLabel {
  readonly kind: 'configPublish';
}

export const configPublish: CommandType<'configPublish', ConfigPublishCommand> = {
  toMessage: publicationToMessage,
  fromMessage: (message) => ({ kind: 'configPublish', ...publicationFromMessage(message) }),
  level: (command) => (isRollback(command) ? since.undo : since.first),
  validate(parts, given) {
    const command = withCurrentTypes(parts, given);
    return isRollback(command) ? checkRestoring(parts, command) : checkPublication(parts, command);
  },
  scope(parts, given) {
    const command = withCurrentTypes(parts, given);
    return isRollback(command) ? scopeOfRollback(parts, command) : scopes.publishing(command.changes);
  },
  timeline: { entries: ['document', 'release'] },
  undo: undoOfPublication,
  /** Applies all changes atomically. */
  apply(parts, given) {
    const command = withCurrentTypes(parts, given);
    const error = checkQuota(parts, command);
    if (error !== undefined) return error;
    const versions = writePublication(
      parts,
      command,
      attributeToCaller(
        parts,
        command,
        restoredBy(command).filter(({ version }) => version > 0),
      ),
    );
    parts.keys.commit();
    return { kind: 'configPublish', versions };
  },
  check: (parts, given) => checkQuota(parts, withCurrentTypes(parts, given)),
  missingPermission: (permissions, command, { releases }) =>
    requiredPermissions(command).find((each) => !permissions.allows(each)) ??
    command.aborts
      ?.flatMap(({ namespace, id }) => releases.get(namespace, id) ?? [])
      .flatMap((release) => missingForMove(permissions, release, 'BACK') ?? [])[0],
  growth: growthOfPublication,
};

function checkQuota(parts: Parts, command: ConfigPublishCommand): ErrorResult | undefined {
  if (!isRollback(command)) return checkPublicationQuota(parts, command);
  return restoredBy(command).length > 0 ? checkRollbackQuota(parts, command) : undefined;
}
