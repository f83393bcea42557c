import { bulk } from './rows/bulk.js';
import { callRows, prepareCalls } from './rows/calls.js';
import { callCosts, scanCosts } from './rows/costs.js';
import { diskBytes } from './rows/disk.js';
import { failover } from './rows/failover.js';
import { h2load } from './rows/h2load.js';
import { leases } from './rows/leases.js';
import { million } from './rows/million.js';
import type { Stage } from './rows/row.js';
import { latencyAtHalf, overload } from './rows/steady.js';
import { watches } from './rows/watches.js';

/** All benchmark stages, in the order in which they run. */
export const stages: readonly Stage[] = [
  {
    name: 'calls',
    prepare: prepareCalls,
    rows: [...callRows, ...bulk, h2load, latencyAtHalf, ...watches, ...leases, diskBytes, overload],
  },
  callCosts,
  scanCosts,
  failover,
  million,
];
