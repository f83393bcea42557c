import { asBuffer } from '../../base/bytes.js';
import type { Key } from '../../base/ids.js';
import { limits } from '../../base/limits.js';
import { configKey } from '../../model/config-keys.js';
import { need } from '../../model/grant.js';
import { checkVersion, publish } from '../config/publishing.js';
import { failure } from '../failure.js';
import type { Parts } from '../parts.js';
import type { ErrorResult } from '../types.js';
import { type CommandType, isLive } from './command-type.js';

export interface ConfigChange {
  readonly namespace: string;
  readonly key: string;
  readonly content: { readonly value: Uint8Array; readonly contentType: string; readonly sha256: string } | 'delete';
  readonly ifVersion: number | undefined;
}
export interface ConfigPrecondition {
  readonly namespace: string;
  readonly key: string;
  readonly version: number;
}
export interface ConfigPublishCommand {
  readonly kind: 'configPublish';
  readonly changes: readonly ConfigChange[];
  readonly preconditions: readonly ConfigPrecondition[];
  readonly author: string;
  readonly comment: string;
  readonly publishedAtMs: number;
}

export const configPublish: CommandType<'configPublish', ConfigPublishCommand> = {
  toMessage: ({ changes, preconditions, author, comment, publishedAtMs }) => ({
    changes: changes.map(({ namespace, key, content, ifVersion }) =>
      content === 'delete'
        ? { namespace, key, delete: true, ifVersion }
        : { namespace, key, ...content, value: asBuffer(content.value), ifVersion },
    ),
    preconditions: [...preconditions],
    author,
    comment,
    publishedAtMs,
  }),
  fromMessage: ({ changes, preconditions, author, comment, publishedAtMs }) => ({
    kind: 'configPublish',
    changes: changes.map(({ namespace, key, delete: deleted, value, contentType, sha256, ifVersion }) => ({
      namespace,
      key,
      content: deleted ? 'delete' : { value, contentType, sha256 },
      ifVersion,
    })),
    preconditions,
    author,
    comment,
    publishedAtMs,
  }),
  /** All changes or none: first every precondition and if_version, then the deletions' documents must exist. */
  apply(parts, command) {
    const refused = checkPublish(parts, command);
    if (refused !== undefined) return refused;
    const versions = command.changes.map((change) => publish(parts, change, command));
    parts.keys.commit();
    return { kind: 'configPublish', versions };
  },
  lacks: (rights, { changes, preconditions }) =>
    [
      ...changes.map(({ namespace, key }) => need.document('write', namespace, key)),
      ...preconditions.map(({ namespace, key }) => need.document('read', namespace, key)),
    ].find((each) => !rights.allows(each)),
  growth(keys, { changes }) {
    let born = 0;
    let deleted = 0;
    for (const { namespace, key, content } of changes) {
      if (content === 'delete') deleted++;
      else if (!isLive(keys, configKey(namespace, key))) born++;
    }
    if (deleted === changes.length) return 'none';
    return born > deleted ? 'new' : 'change';
  },
};

function checkPublish(parts: Parts, { changes, preconditions }: ConfigPublishCommand): ErrorResult | undefined {
  if (changes.length > limits.changesPerPublish) {
    return failure('TOO_MANY_CHANGES', `a publication has at most ${limits.changesPerPublish} changes`);
  }
  const seen = new Set<Key>();
  for (const { namespace, key } of changes) {
    const name = configKey(namespace, key);
    if (seen.has(name)) return failure('DUPLICATE_KEY', `${namespace}/${key} is changed twice`, { namespace, key });
    seen.add(name);
  }
  for (const { namespace, key, version } of preconditions) {
    const mismatch = checkVersion(parts, namespace, key, version);
    if (mismatch !== undefined) return mismatch;
  }
  for (const { namespace, key, ifVersion } of changes) {
    const mismatch = ifVersion === undefined ? undefined : checkVersion(parts, namespace, key, ifVersion);
    if (mismatch !== undefined) return mismatch;
  }
  for (const { namespace, key, content } of changes) {
    if (content === 'delete' && parts.documents.currentVersion(namespace, key) === 0) {
      return failure('CONFIG_NOT_FOUND', `there is no document ${namespace}/${key}`, { namespace, key });
    }
  }
  return undefined;
}
