import type { LeaseId } from '../../../base/ids.js';
import { checkedTargetOf, serviceChecksOf } from '../../model/checked-target.js';
import { need } from '../../model/grant.js';
import { instanceKey, settingsKey } from '../../model/registry-keys.js';
import { scopes } from '../gate.js';
import { failsByResults, withHealth } from '../registry/instance-json.js';
import { replaySince } from '../replay-levels.js';
import type { CommandType } from './command-type.js';
import { hasNoEntry } from './command-type.js';

export interface SetHealthCommand {
  readonly kind: 'setHealth';
  readonly namespace: string;
  readonly service: string;
  readonly instance: string;
  readonly health: 'PASSING' | 'FAILING';
  readonly reason: string;
  readonly atMs: number;
  /** The lease of the registration that was checked. */
  readonly lease: LeaseId;
  /** The address and checks that were probed (see checkedTargetOf). A result without them applies to any. */
  readonly target?: number;
}

export const setHealth: CommandType<'setHealth', SetHealthCommand> = {
  toMessage: ({ kind: _, ...message }) => message,
  fromMessage: ({ namespace, service, instance, health, reason, atMs, lease, target }) => ({
    kind: 'setHealth',
    namespace,
    service,
    instance,
    health: health === 'PASSING' ? 'PASSING' : 'FAILING',
    reason,
    atMs,
    lease: lease as LeaseId,
    ...(target !== 0 && { target }),
  }),
  scope: scopes.instances,
  timeline: { omits: ['registrations'] },
  undo: hasNoEntry,
  /**
   * Records a health check result. Has no effect if the health is unchanged, the instance has since re-registered, or
   * its address or checks have been replaced.
   */
  apply({ keys, services, level }, { namespace, service, instance, health, reason, atMs, lease, target }) {
    const key = instanceKey(namespace, service, instance);
    const entry = keys.index.get(key);
    if (entry?.live && entry.lease === lease) {
      const serviceChecks = services.get(`${namespace}/${service}`)?.settings.checked ?? false;
      const { value } = keys.newest(entry);
      const settings = serviceChecks ? keys.index.get(settingsKey(namespace, service)) : undefined;
      const inherited = settings?.live ? serviceChecksOf(keys.newest(settings).value) : undefined;
      const isNamed = level >= replaySince.replacedChecks && target !== undefined;
      const isReplaced = isNamed && target !== checkedTargetOf(value, inherited);
      const json =
        isReplaced || failsByResults(value, level)
          ? undefined
          : withHealth(value, health, reason, atMs, { serviceChecks, level });
      if (json !== undefined) keys.put(key, json, entry.lease);
      keys.commit();
    }
    return { kind: 'setHealth' };
  },
  missingPermission: (permissions) => permissions.missing(need.admin),
  growth: () => 'none',
};
