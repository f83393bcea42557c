/** A service's minimum of usable instances. The state machine enforces it, so concurrent drains cannot both pass. */
import type { Key } from '../../../base/ids.js';
import { parseObject } from '../../../base/json/json-object.js';
import { prefixEnd } from '../../../base/ranges.js';
import { conditionOf } from '../../../base/registry/condition.js';
import { defaultHealth, defaultStatus } from '../../model/instance-status.js';
import { message } from '../../model/messages/message.js';
import { instanceKey, servicePrefix } from '../../model/registry-keys.js';
import { failure } from '../failure.js';
import { eachKey } from '../kv/range.js';
import type { Parts } from '../parts.js';
import { replaySince } from '../replay-levels.js';
import type { ErrorResult } from '../types.js';

interface Target {
  readonly namespace: string;
  readonly service: string;
  readonly instance: string;
}

/** Returns an error if taking a usable instance out of service would leave fewer than the service's minimum. */
export function checkMinUsable(parts: Parts, { namespace, service, instance }: Target): ErrorResult | undefined {
  const minimum = parts.services.get(`${namespace}/${service}`)?.settings.minUsable ?? 0;
  if (minimum === 0 || parts.level < replaySince.minUsable) return undefined;
  const target = instanceKey(namespace, service, instance);
  const lost = servingEndpoint(parts, target);
  if (lost === undefined) return undefined;
  const remaining = new Set<string>();
  const isEnough = () => remaining.size >= minimum || remaining.has(lost);
  const prefix = servicePrefix(namespace, service);
  eachKey(parts.keys, prefix, prefixEnd(prefix), (key) => {
    const endpoint = key === target ? undefined : servingEndpoint(parts, key);
    if (endpoint !== undefined) remaining.add(endpoint);
    return !isEnough();
  });
  if (isEnough()) return undefined;
  return failure(
    'BELOW_MIN_USABLE',
    message('belowMinUsable', `${namespace}/${service}`, instance, remaining.size, minimum),
    { namespace, service, minimum: String(minimum), remaining: String(remaining.size) },
  );
}

/**
 * Identifies the process behind a serving instance, because a restarted one is registered twice for a while. A SUSPECT
 * instance does not count: nothing shows that it is alive. A remote one does, so that a region can be evacuated.
 */
function servingEndpoint({ keys }: Parts, key: Key): string | undefined {
  const entry = keys.index.get(key);
  const stored = entry?.live ? parseObject(keys.newest(entry).value) : undefined;
  if (!stored) return undefined;
  const { status = defaultStatus, health = defaultHealth, address, port } = stored;
  if (typeof status !== 'string' || typeof health !== 'string') return undefined;
  if (conditionOf({ status, health }) !== 'serving') return undefined;
  return port ? JSON.stringify([address, port]) : key;
}
