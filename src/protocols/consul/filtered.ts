/** Filters list responses down to the entries that the caller may read. */

import type { Machine } from '../../core/machine/machine.js';
import type { Need } from '../../core/model/grant.js';
import { ReadFilter } from '../../core/model/read-filter.js';
import type { HttpAnswer } from '../../server/http/http-call.js';
import type { Found, Look } from './blocking.js';
import type { ConsulRequest } from './request.js';

/** Returns the header that marks a filtered response. Anonymous callers are not told that results were filtered. */
export function filteredHeader({ call }: ConsulRequest, { lacked }: ReadFilter): HttpAnswer['headers'] {
  return lacked && !call.caller.isAnonymous ? { 'x-consul-results-filtered-by-acls': 'true' } : {};
}

/**
 * Wraps a list query so that every read uses the caller's current permissions.
 * @param toList the permission required to see any part of the list
 * @param empty the response without that permission. It reads nothing and has a constant index, so it reveals neither
 * whether the list has entries nor when they change.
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
