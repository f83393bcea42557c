/** Lists without what the caller may not read. */
import type { Machine } from '../../machine/machine.js';
import { ReadFilter } from '../../model/read-filter.js';
import type { HttpAnswer } from '../../server/http/http-call.js';
import type { Found, Look } from './blocking.js';
import type { ConsulRequest } from './request.js';

/** Callers without a name do not learn that there is more. */
export function filteredHeader({ call }: ConsulRequest, { lacked }: ReadFilter): HttpAnswer['headers'] {
  return lacked && !call.isAnonymous ? { 'x-consul-results-filtered-by-acls': 'true' } : {};
}

/** Looks by the rights that the caller has each time. */
export function filteredLook(
  request: ConsulRequest,
  look: (machine: Machine, found: (found: Found) => void, readable: ReadFilter) => void,
): Look {
  return (machine, found) => {
    const readable = new ReadFilter(request.call.rights);
    look(machine, (list) => found({ ...list, headers: filteredHeader(request, readable) }), readable);
  };
}
