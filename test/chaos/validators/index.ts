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

/**
 * A host that starves the members is a fault too, and nobody records when it begins or ends. With one that lasts the whole
 * run, the validators count what depends on real time among their excuses, and check everything else as usual.
 */
export function onBusyHost(history: History): History {
  const end = Number.POSITIVE_INFINITY;
  return { ...history, faults: [...history.faults, { kind: 'busy host', victim: 'all', begin: 0, healed: end, end }] };
}
