import { type LeaseId, NO_LEASE } from '../../../base/ids.js';
import { need } from '../../model/grant.js';
import { message } from '../../model/messages/message.js';
import { instanceKey, selfPreservationKey, statusOverrideKey } from '../../model/registry-keys.js';
import { undoOfInstance } from '../changes/undo-rules.js';
import { checkUnchanged } from '../config/staleness.js';
import { failure } from '../failure.js';
import { scopes } from '../gate.js';
import type { Parts } from '../parts.js';
import { evacuationStatusOverride } from '../registry/evacuating.js';
import { withStatus } from '../registry/instance-json.js';
import { withReportedStatus, withStatusOverride } from '../registry/instance-status-json.js';
import { checkMinUsable } from '../registry/min-usable.js';
import { checkOwner, instanceNotFound } from '../registry/ownership.js';
import { isRestoredInstance } from '../registry/restored.js';
import { setSharerStatus } from '../registry/sharing.js';
import { setStatusOverride, statusOverrideOf } from '../registry/status-overrides.js';
import { replaySince } from '../replay-levels.js';
import type { Result } from '../types.js';
import type { CommandType } from './command-type.js';
import { isLive } from './command-type.js';

export interface SetStatusCommand {
  readonly kind: 'setStatus';
  readonly namespace: string;
  readonly service: string;
  readonly instance: string;
  readonly status: string;
  readonly reason: string;
  /** Wall-clock time on the member that received the request, in Unix milliseconds. */
  readonly atMs: number;
  /** Set if the instance's owner sent the request. The instance must still be attached to this lease. */
  readonly lease?: LeaseId | undefined;
  /** Set if an operator sent the request. */
  readonly operatorName?: string | undefined;
  /** Ignores the service's minimum of usable instances. */
  readonly force?: boolean | undefined;
  /** The revision that the instance must still have, or its override if it is not listed. 0 means none. */
  readonly ifRevision?: number | undefined;
  /** A direct status to restore together with the override (see directStatusOf). */
  readonly direct?: string | undefined;
}

export const setStatus: CommandType<'setStatus', SetStatusCommand> = {
  toMessage: ({ kind: _, ...message }) => message,
  fromMessage: ({
    namespace,
    service,
    instance,
    status,
    reason,
    atMs,
    lease,
    operatorName,
    force,
    ifRevision,
    direct,
  }) => ({
    kind: 'setStatus',
    namespace,
    service,
    instance,
    status,
    reason,
    atMs,
    ...(lease === '' ? {} : { lease: lease as LeaseId }),
    ...(operatorName === '' ? {} : { operatorName }),
    ...(force && { force }),
    ...(ifRevision !== undefined && { ifRevision }),
    ...(direct && { direct }),
  }),
  validate(parts, { namespace, service, instance, ifRevision }) {
    if (ifRevision === undefined) return undefined;
    const key = instanceKey(namespace, service, instance);
    return checkUnchanged(parts, isLive(parts.keys, key) ? key : statusOverrideKey(key), ifRevision);
  },
  scope: scopes.instances,
  timeline: { entries: ['drain', 'override'], omits: ['registrations'] },
  undo: undoOfInstance,
  /** Changes the status in the instance's JSON. The lease and all other fields are unchanged. */
  apply(parts, command) {
    const { keys } = parts;
    // An owner's status is a report, not a request: its process stops whatever the minimum.
    const isGuarded = command.status !== 'UP' && !command.lease && !command.force;
    const tooFew = isGuarded ? checkMinUsable(parts, command) : undefined;
    if (tooFew) return tooFew;
    const supportsStatusOverrides = parts.level >= replaySince.statusOverrides;
    if (supportsStatusOverrides && command.operatorName)
      return applyStatusOverride(parts, command, command.operatorName);
    const key = instanceKey(command.namespace, command.service, command.instance);
    const entry = keys.index.get(key);
    if (!entry?.live) return instanceNotFound(command);
    const { status, reason, atMs, lease = NO_LEASE } = command;
    if (setSharerStatus(parts, key, lease, status)) {
      keys.commit();
      return { kind: 'setStatus' };
    }
    const error = supportsStatusOverrides ? checkOwner(parts, entry, lease) : undefined;
    const stored = keys.newest(entry);
    if (error !== undefined) {
      // If a restore has lost the caller's lease, the caller must register again rather than give way.
      const isLost = !parts.leases.has(lease) && isRestoredInstance(parts.era.current, stored, parts.wallMs);
      return isLost ? instanceNotFound(command) : error;
    }
    const { value } = stored;
    const json = supportsStatusOverrides
      ? withReportedStatus(value, lease === NO_LEASE ? 'anybody' : 'owner', status, reason, atMs)
      : withStatus(value, status, reason, atMs);
    if (json === undefined) return failure('INVALID_FIELD', message('invalidInstance'));
    keys.put(key, json, entry.lease);
    keys.commit();
    return { kind: 'setStatus' };
  },
  missingPermission: (permissions, { namespace, service, operatorName }) =>
    permissions.missing(need.service(operatorName ? 'manage' : 'register', namespace, service)),
  growth: () => 'change',
};

/**
 * Sets an operator's status override, or clears it if the status is UP. Also works for an expired instance that has a
 * self-preservation record or an existing override.
 */
function applyStatusOverride(parts: Parts, command: SetStatusCommand, operatorName: string): Result {
  const { keys } = parts;
  const { status, reason, atMs } = command;
  const listed = instanceKey(command.namespace, command.service, command.instance);
  const key = keys.index.get(listed)?.live ? listed : selfPreservationKey(listed);
  const entry = keys.index.get(key);
  if (!entry?.live && statusOverrideOf(parts, listed) === undefined) return instanceNotFound(command);
  const override =
    status === 'UP' ? undefined : { status, reason: reason || undefined, operatorName, setAtMs: String(atMs) };
  setStatusOverride(parts, listed, override);
  if (entry?.live) {
    const service = `${command.namespace}/${command.service}`;
    const evacuation = parts.services.regions.isEvacuated(service, key)
      ? evacuationStatusOverride(parts, service)
      : undefined;
    const overridden = withStatusOverride(keys.newest(entry).value, override ?? evacuation, atMs);
    const direct = parts.level >= replaySince.fullTimeline && command.direct;
    const json = overridden && direct ? withReportedStatus(overridden, 'anybody', direct, '', atMs) : overridden;
    if (json !== undefined) keys.put(key, json, entry.lease);
  }
  keys.commit();
  return { kind: 'setStatus' };
}
