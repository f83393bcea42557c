import { need } from '../../core/model/grant.js';
import type { Access } from '../call/access.js';
import type { StoredContent } from '../secrets/keyring.js';

/**
 * The value of a secret for a caller, by the rights that they have now; undefined: they may not have it.
 * @throws QuorateError MASTER_KEY_MISSING, SECRET_DAMAGED
 */
export function reveal(call: Access, secret: StoredContent): Uint8Array | undefined {
  const needed = need.document('secrets', secret.namespace, secret.key);
  if (!call.rights.allows(needed)) return undefined;
  const value = call.keyring.open(secret);
  call.caller.audit?.onRead([needed]);
  return value;
}

/** For a stream: tells whether its caller may have more of a namespace's secrets than when it was last asked. */
export function followGrants(call: Access, namespace: string): () => boolean {
  let { rights } = call;
  return () => {
    const before = rights;
    rights = call.rights;
    return call.machine.secrets.areUsedIn(namespace) && rights.exceed(before, need.documents('secrets', namespace, ''));
  };
}
