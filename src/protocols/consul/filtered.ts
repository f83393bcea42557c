/** Lists without what the caller may not read. */

import type { Machine } from '../../core/machine/machine.js';
import type { Need } from '../../core/model/grant.js';
import { ReadFilter } from '../../core/model/read-filter.js';
import type { HttpAnswer } from '../../server/http/http-call.js';
import type { Found, Look } from './blocking.js';
import type { ConsulRequest } from './request.js';

/** Callers without a name do not learn that there is more. */
export function filteredHeader({ call }: ConsulRequest, { lacked }: ReadFilter): HttpAnswer['headers'] {
  return lacked && !call.caller.isAnonymous ? { 'x-consul-results-filtered-by-acls': 'true' } : {};
}

/**
 * Reads a list with the permissions that the caller has at the time of each read.
 * @param toList the permission to see any of the list
 * @param empty the response without that permission. Nothing is read for it, and its index is constant, so it reveals
 * neither whether the list has entries nor when they change.
 */
export function filteredLook(
  request: ConsulRequest,
  toList: Need,
  empty: Pick<Found, 'body' | 'status'>,
  look: (machine: Machine, found: (found: Found) => void, readable: ReadFilter) => void,
): Look {
  request.call.caller.requireOrFilter(toList);
  return (machine, found) => {
    const readable = new ReadFilter(request.call.rights);
    const answer = (list: Found): void => found({ ...list, headers: filteredHeader(request, readable) });
    if (readable.shows(toList)) look(machine, answer, readable);
    else answer({ ...empty, index: 1 });
  };
}
