import type { Key } from '../../../../base/ids.js';
import { since } from '../../../../base/levels.js';
import { message } from '../../../model/messages/message.js';
import { failure } from '../../failure.js';
import type { Parts } from '../../parts.js';
import type { ErrorResult } from '../../types.js';
import { placeOf } from './paths.js';

/** Rejects a put outside ZooKeeper's protocol that would show its clients a forged instance. */
export function checkRawPut(
  { discovery, level, principal, services, znodes }: Parts,
  key: Key,
): ErrorResult | undefined {
  const place =
    discovery.paths.length > 0 && level >= since.protectedZnodes ? placeOf(discovery.paths, key) : undefined;
  if (!place) return undefined;
  const service = `${place.namespace}/${place.service}`;
  const link = znodes.records.get(place.path)?.link;
  if (link?.kind === 'derived') return failure('PERMISSION_DENIED', message('derivedZnode', service));
  // Clients would also use a new znode beside the service's real ones.
  if (!services.get(service)?.listed || discovery.allows('register', place.instance, principal)) return undefined;
  const need = `service register ${service}`;
  return failure('PERMISSION_DENIED', message('instanceZnode', need), { need });
}
