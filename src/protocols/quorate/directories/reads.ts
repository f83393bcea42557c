import { RangeSet } from '../../../base/collections/range-set.js';
import type { Key } from '../../../base/ids.js';
import { limits } from '../../../base/limits.js';
import { ABOVE_ALL_KEYS } from '../../../base/ranges.js';
import { currentVersion } from '../../../core/machine/kv/range-query.js';
import type { StateMachine } from '../../../core/machine/state-machine.js';
import { SCHEMA_ROOT } from '../../../core/model/config-schema.js';
import { need } from '../../../core/model/grant.js';
import { NAMESPACE_ROOT } from '../../../core/model/namespace-settings.js';
import {
  DIRECTORY_LOCK_ROOT,
  DIRECTORY_ROOT,
  parseDirectoryRecord,
  parseOwnerKey,
  permissionFor,
  type ResourceRef,
} from '../../../core/model/ownership.js';
import { SERVICE_ROOT } from '../../../core/model/registry-keys.js';
import { checkDirectoryName } from '../../../core/model/validate.js';
import type { Access } from '../../../server/call/access.js';
import { headerOf } from '../../../server/call/header.js';
import type { UnaryCall } from '../../../server/call/unary-call.js';
import { ownershipKeys } from '../../../server/config/owner.js';
import { keysBelow, walkKeys } from '../../../server/paging/walk.js';
import type * as wire from '../../../wire/proto/gen/quorate.js';

const configuredRoots = Object.entries({ namespace: NAMESPACE_ROOT, schema: SCHEMA_ROOT, service: SERVICE_ROOT });
const configuredKeys = configuredRoots.reduce((all, [, root]) => all.union(keysBelow(root)), new RangeSet([]));

export function onGetDirectory(
  { name, pageToken }: wire.GetDirectoryRequest,
  call: UnaryCall<wire.GetDirectoryResponseIn>,
): void {
  checkDirectoryName(name);
  call.require(need.status);
  const read = (machine: StateMachine) => {
    const record = currentVersion(machine, (DIRECTORY_ROOT + name) as Key);
    const { settledRevision, prunedIn: _prunedIn, ...applied } = parseDirectoryRecord(record?.value);
    const commit = applied.hash === '' ? undefined : applied;
    const locked = currentVersion(machine, (DIRECTORY_LOCK_ROOT + name) as Key) !== undefined;
    let hidden = 0;
    const visible = (key: Key) => {
      const resource = parseOwnerKey(key);
      if (resource && mayRead(call, resource)) {
        const value =
          resource.kind !== 'document' && resource.directory === name && currentVersion(call.machine, key)?.value;
        return value ? { ...resource, digest: Buffer.from(value).toString() } : resource;
      }
      if (resource?.directory === name) hidden++;
      return undefined;
    };
    readPage(call, ownershipKeys, pageToken, visible, (page) =>
      call.reply({ ...page, commit, settledRevision, hidden, locked }),
    );
  };
  call.readAt(undefined, read);
}

export function onListConfigured(
  { pageToken }: wire.ListConfiguredRequest,
  call: UnaryCall<wire.ListConfiguredResponseIn>,
): void {
  call.require(need.status);
  const visible = (key: Key) =>
    configuredRoots
      .flatMap(([kind, root]) => (key.startsWith(root) ? { kind, name: key.slice(root.length) } : []))
      .find((resource) => mayRead(call, resource));
  call.readAt(undefined, () => readPage(call, configuredKeys, pageToken, visible, (page) => call.reply(page)));
}

function mayRead({ permissions }: Access, resource: ResourceRef): boolean {
  return permissions.allows(permissionFor('read', resource));
}

/** The page token is the last key that was returned, so it reveals nothing that the caller may not read. */
function readPage<Res extends object>(
  call: UnaryCall<Res>,
  keys: RangeSet,
  pageToken: string,
  resourceOf: (key: Key) => ResourceRef | undefined,
  done: (page: wire.ListConfiguredResponseIn) => void,
): void {
  const after = Buffer.from(pageToken, 'base64url').toString('latin1');
  const resources: ResourceRef[] = [];
  let last = '';
  const visit = (key: Key): boolean => {
    const resource = resourceOf(key);
    if (!resource) return true;
    last = key;
    return resources.push(resource) < limits.pageItems;
  };
  walkKeys(call, keys.intersection(new RangeSet([[`${after}\0`, ABOVE_ALL_KEYS]])), visit, (isComplete) => {
    const nextPageToken = isComplete ? '' : Buffer.from(last, 'latin1').toString('base64url');
    done({ header: headerOf(call.replica, call.revision), resources, nextPageToken });
  });
}
