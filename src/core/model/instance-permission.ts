import type { Key } from '../../base/ids.js';
import { need, type RequiredPermission, type VerbOf } from './grant.js';
import { parseInstanceKey } from './registry-keys.js';

/** Returns the permission for the instance's service, or `admin` if the key is not an instance key. */
export function instancePermission(verb: VerbOf<'service'>, key: Key): RequiredPermission {
  const name = parseInstanceKey(key);
  return name ? need.service(verb, name.namespace, name.service) : need.admin;
}
