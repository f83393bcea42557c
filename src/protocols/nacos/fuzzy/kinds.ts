/** The differences between a fuzzy watch of documents and one of services. */
import { type Key, revision } from '../../../base/ids.js';
import type { StateMachine } from '../../../core/machine/state-machine.js';
import { CONFIG_ROOT, configKey, configPrefix, parseConfigKey } from '../../../core/model/config-keys.js';
import { need, type RequiredPermission } from '../../../core/model/grant.js';
import { parseInstanceKey, REGISTRY_ROOT } from '../../../core/model/registry-keys.js';
import { keysBelow, walkKeys } from '../../../server/paging/walk.js';
import { nacosNameOf } from '../config/names.js';
import type { GroupedName } from '../naming/names.js';
import type { Naming } from '../naming/naming.js';
import type { RpcCall } from '../rpc.js';

/** A *stored name* is a document's key or a service's name in the registry. */
export interface FuzzyKind {
  /** The words that this kind's messages use. */
  readonly words: Readonly<Record<'type' | 'keyField' | 'changeField' | 'added' | 'deleted', string>>;
  /** The prefix of the records whose changes may create or remove a name. */
  readonly root: string;
  /** False while `find` may be outdated. */
  isCurrent(): boolean;
  nameIn(key: Key): readonly [namespace: string, stored: string] | undefined;
  /** Returns the Nacos name, or undefined if there is no such document or service. */
  find(namespace: string, stored: string): GroupedName | undefined;
  /** Formats a name for the client. */
  keyOf(namespaceId: string, name: GroupedName): string;
  toRead(namespace: string, stored: string): RequiredPermission;
  toList(namespace: string): RequiredPermission;
  /** Runs the step once `find` is linearizable. */
  read(call: RpcCall, step: () => void): void;
  list(call: RpcCall, namespace: string, visit: (stored: string) => void, done: () => void): void;
}

export function documentKind(replica: { readonly machine: StateMachine }): FuzzyKind {
  return {
    words: {
      type: 'Config',
      keyField: 'groupKey',
      changeField: 'changeType',
      added: 'ADD_CONFIG',
      deleted: 'DELETE_CONFIG',
    },
    root: CONFIG_ROOT,
    isCurrent: () => true,
    nameIn(key) {
      const name = parseConfigKey(key);
      return name && [name.namespace, name.key];
    },
    find(namespace, stored) {
      const key = configKey(namespace, stored);
      const { keys } = replica.machine.keysAt({ key, end: `${key}\0` as Key, revision: revision(0), limit: 1 });
      const name = keys.length > 0 ? nacosNameOf(stored) : undefined;
      return name && { group: name.group, name: name.dataId };
    },
    keyOf: (namespaceId, { group, name }) => `${name}+${group}+${namespaceId}`,
    toRead: (namespace, stored) => need.document('read', namespace, stored),
    toList: (namespace) => need.some(need.documents('read', namespace, '')),
    read: (call, step) => call.readAt(undefined, step),
    list(call, namespace, visit, done) {
      const prefix = configPrefix(namespace, '');
      const visitKey = (key: Key): boolean => {
        visit(key.slice(prefix.length));
        return true;
      };
      walkKeys(call, keysBelow(prefix), visitKey, done);
    },
  };
}

export function serviceKind(naming: Naming): FuzzyKind {
  const { directory } = naming;
  return {
    words: {
      type: 'Naming',
      keyField: 'serviceKey',
      changeField: 'changedType',
      added: 'ADD_SERVICE',
      deleted: 'DELETE_SERVICE',
    },
    root: REGISTRY_ROOT,
    isCurrent: directory.feed.isCurrent,
    nameIn(key) {
      const name = parseInstanceKey(key);
      return name && [name.namespace, name.service];
    },
    find: (namespace, service) => directory.nameOf({ namespace, service }),
    keyOf: (namespaceId, { group, name }) => `${namespaceId}@@${group}@@${name}`,
    toRead: (namespace, stored) => need.service('read', namespace, stored),
    toList: (namespace) => need.some(need.services('read', namespace)),
    read: (call, step) => directory.feed.read(call, step),
    list(_call, namespace, visit, done) {
      for (const { name } of directory.servicesIn(namespace)) visit(name.service);
      done();
    },
  };
}
