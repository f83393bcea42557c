/** All validators, which check docs/internals/guarantees.md and docs/reference/guarantees.md. */
import type { History } from '../history.js';
import { keptTtlMs } from '../traffic/registrations.js';
import { validateEtcd } from './etcd.js';
import type { Finding } from './finding.js';
import { validateLeases } from './leases.js';
import { validateLocks } from './locks.js';
import { validateMembers } from './members.js';
import { validateProtocol } from './protocols.js';
import { validateReads } from './reads.js';
import { validateRegistry } from './registry.js';
import { validateServices } from './services.js';
import { validateWatches } from './watches.js';
import { validateWrites } from './writes.js';

export const validators: Readonly<Record<string, (history: History) => Finding>> = {
  writes: validateWrites,
  reads: validateReads,
  watches: validateWatches,
  registry: validateRegistry,
  leases: (history) => validateLeases(history, keptTtlMs),
  locks: validateLocks,
  services: validateServices,
  members: validateMembers,
  etcd: validateEtcd,
  consul: (history) => validateProtocol(history, 'consul'),
  eureka: (history) => validateProtocol(history, 'eureka'),
  zookeeper: (history) => validateProtocol(history, 'zookeeper'),
};
