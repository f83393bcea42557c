import type { Log } from '../../base/log.js';
import type { ThrottledLog } from '../../base/throttled-log.js';
import type { Calls } from '../../server/call/calls.js';
import type { ServiceIndex } from '../../server/registry/service-index.js';
import type { Namespaces } from './namespaces.js';

/** The dependencies of all parts of the adapter. */
export interface Context {
  readonly calls: Calls;
  readonly instances: ServiceIndex;
  readonly namespaces: Namespaces;
  /** Whether this member has a leader and usable state right now. */
  readonly isReady: () => boolean;
  readonly log: Log;
  readonly throttledLog: ThrottledLog;
}
