/** Derives the entries of service settings, overrides and deregistrations from the records that one revision has written. */
import { asBuffer } from '../../../base/bytes.js';
import { MEMBER } from '../../../base/ids.js';
import type { NewEntry, StatusChange } from '../../model/change-entry.js';
import { REGISTRY_ROOT, SERVICE_ROOT, STATUS_OVERRIDE_ROOT, WEIGHT_ROOT } from '../../model/registry-keys.js';
import type { Parts } from '../parts.js';
import type { ServiceTransition } from '../registry/instance-states.js';
import { directStatusOf, parseStatusOverride } from '../registry/instance-status-json.js';
import { parseWeightOverride } from '../registry/instance-weight-json.js';
import { replaySince } from '../replay-levels.js';
import type { KeyChange } from '../types.js';
import { authorOfCaller, authorOfCommand, textBefore } from './revision.js';

/** A write that repeats the stored value has no entry. */
export function operatorEntry(parts: Parts, change: KeyChange, all: readonly KeyChange[]): NewEntry | undefined {
  const { key } = change.current;
  if (key.startsWith(SERVICE_ROOT)) return settingsEntry(parts, change);
  if (key.startsWith(STATUS_OVERRIDE_ROOT)) return statusEntry(parts, change, all);
  return key.startsWith(WEIGHT_ROOT) ? weightEntry(parts, change) : undefined;
}

/** Names the change from one status override to another. */
export function statusAction(before?: string, after?: string): Pick<StatusChange, 'kind' | 'action'> {
  if ((after ?? before) === 'DRAINING') return { kind: 'drain', action: after ? 'started' : 'ended' };
  return { kind: 'override', action: after ? 'set' : 'cleared' };
}

/**
 * An owner names its lease or ends its session. Consul, Eureka, Nacos and ZooKeeper have one request for owners and
 * operators, so all of theirs count.
 */
export function deregistrationOf(parts: Parts, transition: ServiceTransition): NewEntry | undefined {
  const { command, level, principal } = parts;
  if (!command || command.lease || command.kind === 'register' || command.kind === 'znodeSession') return undefined;
  const { namespace, service, instances } = transition;
  const removed = instances.filter(({ after }) => !after);
  const instance = removed[0]?.instance;
  if (instance === undefined || level < replaySince.fullTimeline) return undefined;
  const usable = removed.filter(({ before }) => before?.condition === 'serving').length;
  // Members revoke the leases of closed connections, and owners revoke theirs after draining.
  if (command.kind === 'leaseRevoke' && (principal === MEMBER || usable === 0)) return undefined;
  const counts = { count: removed.length, usable };
  return {
    kind: 'instance',
    action: 'deregistered',
    namespace,
    service,
    instance,
    ...counts,
    ...authorOfCaller(parts),
  };
}

function settingsEntry(parts: Parts, change: KeyChange): NewEntry | undefined {
  const { key, value, version, deleted } = change.current;
  const [namespace = '', service = ''] = key.slice(SERVICE_ROOT.length).split('/');
  const [before, after] = [textBefore(parts, change), deleted ? '{}' : asBuffer(value).toString()];
  if (before === after) return undefined;
  return {
    kind: 'settings',
    action: 'changed',
    namespace,
    service,
    version,
    before,
    after,
    ...authorOfCommand(parts),
  };
}

function statusEntry(parts: Parts, change: KeyChange, all: readonly KeyChange[]): NewEntry | undefined {
  const [before, after] = bothOf(parts, change, parseStatusOverride);
  if (before?.status === after?.status && before?.reason === after?.reason) return undefined;
  const isSet = parts.command?.kind === 'setStatus' && parts.level >= replaySince.fullTimeline;
  const instance = isSet && all.find(({ current }) => current.key.startsWith(REGISTRY_ROOT));
  const [directBefore, directAfter] = instance ? bothOf(parts, instance, directStatusOf) : [];
  return {
    ...statusAction(before?.status, after?.status),
    ...instanceOf(change, STATUS_OVERRIDE_ROOT),
    before: before && { status: before.status, reason: before.reason },
    after: after && { status: after.status },
    directBefore,
    directAfter,
    ...authorOfCommand(parts),
  };
}

function weightEntry(parts: Parts, change: KeyChange): NewEntry | undefined {
  const [before, after] = bothOf(parts, change, (json) => parseWeightOverride(json)?.weight);
  if (before === after) return undefined;
  const action = after === undefined ? 'weight_cleared' : 'weight_set';
  return { kind: 'override', action, ...instanceOf(change, WEIGHT_ROOT), before, after, ...authorOfCommand(parts) };
}

function bothOf<T>({ keys }: Parts, { current, previous }: KeyChange, parse: (json: Uint8Array) => T | undefined) {
  return [previous && parse(keys.read(previous).value), current.deleted ? undefined : parse(current.value)] as const;
}

function instanceOf({ current }: KeyChange, root: string) {
  const [namespace = '', service = '', instance = ''] = current.key.slice(root.length).split('/');
  return { namespace, service, instance };
}
