import { present } from '../../../base/assert.js';
import { type ConfigVersion, configKey, historyKey, parseHistoryRecord } from '../../model/config-keys.js';
import { need } from '../../model/grant.js';
import { message } from '../../model/messages/message.js';
import { type ForceFlags, forceFlagsOf, type Publication, type VersionLabel } from '../../model/publication.js';
import { undoOfPublication } from '../changes/undo-rules.js';
import { attributeToCaller } from '../config/attribution.js';
import { writePublication } from '../config/publication.js';
import { publicationFromMessage, publicationToMessage } from '../config/publication-message.js';
import { checkVersion } from '../config/publishing.js';
import { checkRollback, checkRollbackQuota, notRestorable, scopeOfRollback } from '../config/rollback.js';
import { staleError } from '../config/staleness.js';
import type { Parts } from '../parts.js';
import { type CommandType, isLive } from './command-type.js';

export interface ConfigRollbackCommand extends VersionLabel, ForceFlags {
  readonly kind: 'configRollback';
  readonly namespace: string;
  readonly key: string;
  readonly toVersion: number;
  readonly ifVersion: number | undefined;
  /** The prepared publication, if schemas or layers apply. If undefined, the old version is republished unchanged. */
  readonly prepared?: Publication | undefined;
}

export const configRollback: CommandType<'configRollback', ConfigRollbackCommand> = {
  toMessage: ({ kind: _, prepared, ...message }) => ({
    ...message,
    prepared: prepared && publicationToMessage({ ...message, ...prepared }),
  }),
  fromMessage: ({ namespace, key, toVersion, ifVersion, author, comment, publishedAtMs, prepared, ...rest }) => ({
    kind: 'configRollback',
    namespace,
    key,
    toVersion,
    ifVersion,
    author,
    comment,
    publishedAtMs,
    commit: rest.commit || undefined,
    prepared: prepared ? publicationFromMessage(prepared) : undefined,
    ...forceFlagsOf(rest),
  }),
  validate(parts, command) {
    const { namespace, key, toVersion, ifVersion } = command;
    const mismatch = ifVersion === undefined ? undefined : checkVersion(parts, namespace, key, ifVersion);
    if (mismatch !== undefined) return mismatch;
    const target = targetOf(parts, command);
    if (target === undefined || target.deleted || target.forgotten) return notRestorable(command, toVersion, target);
    if (target.source && !command.prepared)
      return staleError(message('versionHasLayers', `${namespace}/${key}`, toVersion));
    return checkRollback(parts, publicationOf(parts, command), [target]);
  },
  scope: (parts, command) =>
    scopeOfRollback(parts, publicationOf(parts, command), [{ ...command, version: command.toVersion }]),
  timeline: { entries: ['document', 'release'] },
  undo: undoOfPublication,
  /** Republishes an old version's content as a new version. */
  apply(parts, command) {
    const { namespace, key, toVersion } = command;
    const publication = publicationOf(parts, command);
    const error = checkRollbackQuota(parts, publication);
    if (error !== undefined) return error;
    const label = attributeToCaller(parts, command, [{ namespace, key, version: toVersion }]);
    const versions = writePublication(parts, publication, label);
    parts.keys.commit();
    return { kind: 'configPublish', versions };
  },
  missingPermission: (permissions, { namespace, key }) => permissions.missing(need.document('write', namespace, key)),
  growth: ({ keys }, { namespace, key }) => (isLive(keys, configKey(namespace, key)) ? 'change' : 'new'),
};

function targetOf({ keys }: Parts, { namespace, key, toVersion }: ConfigRollbackCommand): ConfigVersion | undefined {
  const entry = keys.index.get(historyKey(namespace, key, toVersion));
  return entry?.live ? parseHistoryRecord(keys.newest(entry)) : undefined;
}

function publicationOf(parts: Parts, command: ConfigRollbackCommand): Publication {
  const { namespace, key, ifVersion, prepared } = command;
  if (prepared) return prepared;
  const content = present(targetOf(parts, command), 'a valid rollback has a target');
  return { changes: [{ namespace, key, content, ifVersion }], preconditions: [], ...forceFlagsOf(command) };
}
