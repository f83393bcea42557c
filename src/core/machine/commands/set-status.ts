import { type LeaseId, NO_LEASE } from '../../../base/ids.js';
import { since } from '../../../base/levels.js';
import { need } from '../../model/grant.js';
import { guardKey, instanceKey } from '../../model/registry-keys.js';
import { failure } from '../failure.js';
import type { Parts } from '../parts.js';
import { withStatus } from '../registry/instance-json.js';
import { withMark, withWord } from '../registry/instance-status-json.js';
import { markOf, setMark } from '../registry/marks.js';
import { checkOwner, instanceNotFound } from '../registry/ownership.js';
import type { Result } from '../types.js';
import type { CommandType } from './command-type.js';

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
}

export const setStatus: CommandType<'setStatus', SetStatusCommand> = {
  toMessage: ({ kind: _, ...message }) => message,
  fromMessage: ({ namespace, service, instance, status, reason, atMs, lease, operatorName }) => ({
    kind: 'setStatus',
    namespace,
    service,
    instance,
    status,
    reason,
    atMs,
    ...(lease === '' ? {} : { lease: lease as LeaseId }),
    ...(operatorName === '' ? {} : { operatorName }),
  }),
  /** Changes the status in the instance's JSON. The lease and all other fields are unchanged. */
  apply(parts, command) {
    const { keys } = parts;
    const marking = parts.level >= since.marks;
    if (marking && command.operatorName) return mark(parts, command, command.operatorName);
    const key = instanceKey(command.namespace, command.service, command.instance);
    const entry = keys.index.get(key);
    if (!entry?.live) return instanceNotFound(command);
    const { status, reason, atMs, lease = NO_LEASE } = command;
    const refused = marking ? checkOwner(parts, entry, lease) : undefined;
    if (refused !== undefined) return refused;
    const { value } = keys.newest(entry);
    const json = marking
      ? withWord(value, lease === NO_LEASE ? 'anybody' : 'owner', status, reason, atMs)
      : withStatus(value, status, reason, atMs);
    if (json === undefined) return failure('INVALID_FIELD', 'the registered instance is not a JSON object');
    keys.put(key, json, entry.lease);
    keys.commit();
    return { kind: 'setStatus' };
  },
  lacks: (rights, { namespace, service, operatorName }) =>
    rights.lacks(need.service(operatorName ? 'manage' : 'register', namespace, service)),
  growth: () => 'change',
};

/**
 * Sets an operator's status override, or clears it if the status is UP. Also works for an expired instance that has a
 * self-preservation record or an existing override.
 */
function mark(parts: Parts, command: SetStatusCommand, operatorName: string): Result {
  const { keys } = parts;
  const { status, reason, atMs } = command;
  const listed = instanceKey(command.namespace, command.service, command.instance);
  const key = keys.index.get(listed)?.live ? listed : guardKey(listed);
  const entry = keys.index.get(key);
  if (!entry?.live && markOf(parts, listed) === undefined) return instanceNotFound(command);
  const made =
    status === 'UP' ? undefined : { status, reason: reason || undefined, operatorName, setAtMs: String(atMs) };
  setMark(parts, listed, made);
  if (entry?.live) {
    const json = withMark(keys.newest(entry).value, made, atMs);
    if (json !== undefined) keys.put(key, json, entry.lease);
  }
  keys.commit();
  return { kind: 'setStatus' };
}
