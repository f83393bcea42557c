import { need, type RequiredPermission } from '../../model/grant.js';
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
import { permissionsToBypass } from '../releases/policy.js';
import type { ErrorResult } from '../types.js';
import type { CommandType } from './command-type.js';
import { missingForMove } from './release-move.js';

export interface ConfigPublishCommand extends Publication, VersionLabel {
  readonly kind: 'configPublish';
  /** The reason for which a rollback bypasses freezes, release policies and review. Other overrides are proposals. */
  readonly override?: string | undefined;
}

export const configPublish: CommandType<'configPublish', ConfigPublishCommand> = {
  toMessage: (command) => ({ override: command.override, ...publicationToMessage(command) }),
  fromMessage: (message) => ({
    kind: 'configPublish',
    ...publicationFromMessage(message),
    ...(message.override && { override: message.override }),
  }),
  complete: withCurrentTypes,
  validate(parts, command) {
    return isRollback(command)
      ? checkRestoring(parts, command, Boolean(command.override))
      : checkPublication(parts, command);
  },
  scope(parts, command) {
    if (command.override) return scopes.override;
    return isRollback(command) ? scopeOfRollback(parts, command) : scopes.publishing(command.changes);
  },
  timeline: { entries: ['document', 'release'] },
  undo: undoOfPublication,
  /** Applies all changes atomically. */
  apply(parts, command) {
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
  check: checkQuota,
  missingPermission: (permissions, command, parts) =>
    [...requiredPermissions(command), ...permissionsToOverride(parts, command)].find(
      (each) => !permissions.allows(each),
    ) ??
    command.aborts
      ?.flatMap(({ namespace, id }) => parts.releases.get(namespace, id) ?? [])
      .flatMap((release) => missingForMove(permissions, release, 'BACK') ?? [])[0],
  growth: growthOfPublication,
};

function permissionsToOverride(parts: Parts, { changes, override }: ConfigPublishCommand): RequiredPermission[] {
  if (!override) return [];
  const named = changes.filter(({ derived }) => !derived);
  return [
    ...named.map(({ namespace, key }) => need.document('override', namespace, key)),
    ...permissionsToBypass(parts, changes),
  ];
}

function checkQuota(parts: Parts, command: ConfigPublishCommand): ErrorResult | undefined {
  if (!isRollback(command)) return checkPublicationQuota(parts, command);
  return restoredBy(command).length > 0 ? checkRollbackQuota(parts, command) : undefined;
}
