import { configKey, historyKey, parseHistoryRecord } from '../../model/config-keys.js';
import { need } from '../../model/grant.js';
import { checkVersion, publish } from '../config/publishing.js';
import { failure } from '../failure.js';
import { type CommandType, isLive } from './command-type.js';
import type { ConfigChange } from './config-publish.js';

export interface ConfigRollbackCommand {
  readonly kind: 'configRollback';
  readonly namespace: string;
  readonly key: string;
  readonly toVersion: number;
  readonly ifVersion: number | undefined;
  readonly author: string;
  readonly comment: string;
  readonly publishedAtMs: number;
}

export const configRollback: CommandType<'configRollback', ConfigRollbackCommand> = {
  toMessage: ({ kind: _, ...message }) => message,
  fromMessage: ({ namespace, key, toVersion, ifVersion, author, comment, publishedAtMs }) => ({
    kind: 'configRollback',
    namespace,
    key,
    toVersion,
    ifVersion,
    author,
    comment,
    publishedAtMs,
  }),
  /** Publishes the content of a kept version as a new version; a version that records a deletion has no content. */
  apply(parts, command) {
    const { namespace, key, toVersion, ifVersion } = command;
    const mismatch = ifVersion === undefined ? undefined : checkVersion(parts, namespace, key, ifVersion);
    if (mismatch !== undefined) return mismatch;
    const entry = parts.keys.index.get(historyKey(namespace, key, toVersion));
    const target = entry?.live ? parseHistoryRecord(parts.keys.newest(entry)) : undefined;
    if (target === undefined || target.deleted) {
      const problem = target === undefined ? 'is not kept' : 'records a deletion';
      return failure('VERSION_NOT_FOUND', `version ${toVersion} of ${namespace}/${key} ${problem}`, {
        namespace,
        key,
        version: String(toVersion),
      });
    }
    const { value, contentType, sha256 } = target;
    const change: ConfigChange = { namespace, key, content: { value, contentType, sha256 }, ifVersion: undefined };
    const version = publish(parts, change, command);
    parts.keys.commit();
    return { kind: 'configPublish', versions: [version] };
  },
  lacks: (rights, { namespace, key }) => rights.lacks(need.document('write', namespace, key)),
  growth: (keys, { namespace, key }) => (isLive(keys, configKey(namespace, key)) ? 'change' : 'new'),
};
