import type { Key } from '../../../../base/ids.js';
import { message } from '../../../model/messages/message.js';
import { failure } from '../../failure.js';
import type { Parts } from '../../parts.js';
import { replaySince } from '../../replay-levels.js';
import type { ErrorResult } from '../../types.js';
import { instanceZnodeOf } from './paths.js';

/** Rejects a put outside ZooKeeper's protocol that would show its clients a forged instance. */
export function checkRawPut(
  { discovery, level, principal, services, znodes }: Parts,
  key: Key,
): ErrorResult | undefined {
  const znode =
    discovery.paths.length > 0 && level >= replaySince.protectedZnodes
      ? instanceZnodeOf(discovery.paths, key)
      : undefined;
  if (!znode) return undefined;
  const service = `${znode.namespace}/${znode.service}`;
  const link = znodes.records.get(znode.path)?.link;
  if (link?.kind === 'derived') return failure('PERMISSION_DENIED', message('derivedZnode', service));
  // Clients would also use a new znode beside the service's real ones.
  if (!services.get(service)?.listed || discovery.allows('register', znode.instance, principal)) return undefined;
  const need = `service register ${service}`;
  return failure('PERMISSION_DENIED', message('instanceZnode', need), { need });
}
