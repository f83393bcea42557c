import type { Key, LeaseId } from '../../../base/ids.js';
import { need } from '../../model/grant.js';
import { instanceKey, selfPreservationKey } from '../../model/registry-keys.js';
import { undoOfInstance } from '../changes/undo-rules.js';
import { scopes } from '../gate.js';
import type { KeyEntry } from '../kv/key-index.js';
import type { Parts } from '../parts.js';
import { checkOwner, instanceNotFound, removeIfIdle } from '../registry/ownership.js';
import { leaveShared } from '../registry/sharing.js';
import { deleteLeased } from '../registry/status-overrides.js';
import type { CommandType } from './command-type.js';

export interface DeregisterCommand {
  readonly kind: 'deregister';
  readonly namespace: string;
  readonly service: string;
  readonly instance: string;
  readonly lease: LeaseId;
}

export const deregister: CommandType<'deregister', DeregisterCommand> = {
  toMessage: ({ kind: _, ...message }) => message,
  fromMessage: ({ namespace, service, instance, lease }) => ({
    kind: 'deregister',
    namespace,
    service,
    instance,
    lease: lease as LeaseId,
  }),
  scope: scopes.instances,
  timeline: { entries: ['instance'], omits: ['registrations'] },
  undo: undoOfInstance,
  /**
   * Removes an instance. If the command names a lease, the instance must be attached to that lease, or have been until
   * it expired. The instance's self-preservation record is deleted too, so that self-preservation never keeps an
   * instance that its owner has deregistered.
   */
  apply(parts, command) {
    const { keys } = parts;
    const listed = instanceKey(command.namespace, command.service, command.instance);
    const listedEntry = keys.index.get(listed);
    const key = listedEntry?.live ? listed : selfPreservationKey(listed);
    const entry = keys.index.get(key);
    if (!entry?.live) return instanceNotFound(command);
    if (leaveShared(parts, listed, command.lease)) {
      removeIfIdle(parts, command.lease, false);
      keys.commit();
      return { kind: 'deregister' };
    }
    const error = checkOwner(parts, entry, command.lease);
    if (error !== undefined) return error;
    removeInstance(parts, key, entry);
    keys.commit();
    return { kind: 'deregister' };
  },
  missingPermission: (permissions, { namespace, service }) =>
    permissions.missing(need.service('register', namespace, service)),
  growth: () => 'none',
};

/** Deletes a live instance, or its self-preservation record, in the open revision. */
export function removeInstance(parts: Parts, key: Key, entry: KeyEntry): void {
  const { lease } = entry;
  deleteLeased(parts, key, entry);
  removeIfIdle(parts, lease, false);
}
