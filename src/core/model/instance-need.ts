import type { Key } from '../../base/ids.js';
import { type Need, need, type VerbOf } from './grant.js';
import { parseInstanceKey } from './registry-keys.js';

/** The right on the service of an instance; for a key that is no instance's, all rights. */
export function instanceNeed(verb: VerbOf<'service'>, key: Key): Need {
  const name = parseInstanceKey(key);
  return name ? need.service(verb, name.namespace, name.service) : need.admin;
}
