import { need } from '../../core/model/grant.js';
import type { RefreshPolicy } from '../../replica/watch/readers.js';
import type { Caller } from '../call/caller.js';

/**
 * Records that the caller has read a service without subscribing to it, so that drains wait until it has read it again.
 * Callers that are denied, and services that do not exist, leave no record.
 */
export function noteReader(
  { machine, origin, replica, permissions }: Caller,
  { namespace, service }: { readonly namespace: string; readonly service: string },
  refresh: RefreshPolicy,
): void {
  if (machine.service(namespace, service) && permissions.allows(need.service('read', namespace, service)))
    replica.subscribers.readers.note(`${namespace}/${service}`, origin.address, refresh);
}
