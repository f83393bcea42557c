/** Limits of the Consul API and the host agent. */
import { KiB } from './units.js';

export const consulLimits = {
  /**
   * Maximum request body in the Consul API (Consul's own limit), and connections per client address on the dedicated
   * Consul port.
   */
  consulBodyBytes: 512 * KiB,
  consulConnections: 200,
  /** Maximum entries of `consul.mounts`. */
  consulMounts: 64,
  /** A host is lost when its agent has sent no heartbeat for this long. Agents send five heartbeats per lease. */
  agentLeaseMs: 15_000,
  /** A lost host is removed with its services after this long, as in Consul. */
  lostHostMs: 72 * 3_600_000,
  /** An imported service that Consul was checking turns critical this long after an import last confirmed it. */
  importedCopyMs: 24 * 3_600_000,
  /** Maximum size of the values that one transaction reads. */
  consulTxnResultBytes: 64 * 1024 * 1024,
  /** Every distinct query string adds a cached response, so the cache is cleared when it reaches this size. */
  consulCacheBytes: 16 * 1024 * 1024,
} as const;
