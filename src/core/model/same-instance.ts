/**
 * Recognizes a program that was imported from Consul when it registers in the cluster itself. Node names are of no help,
 * because Consul's are host names and the cluster derives its own from the caller's address.
 */
import { isLoopback } from '../../base/address.js';

/** Where an instance of a service runs. */
export interface Placement {
  readonly id: string;
  readonly nodeAddress: string;
  /** The service's own address, or else that of its node. */
  readonly address: string;
  readonly port: number;
}

/** The addresses that identify the host. Any host can have a service on loopback. */
export function hostsOf({ nodeAddress, address }: Pick<Placement, 'nodeAddress' | 'address'>): readonly string[] {
  return address === nodeAddress || isLoopback(address) ? [nodeAddress] : [nodeAddress, address];
}

/**
 * Returns the candidate that is the same program as `live`, or undefined if there is none or the choice is ambiguous.
 * @param candidates instances of the same service that have one of `hostsOf(live)`
 */
export function findSameInstance<T extends Placement>(live: Placement, candidates: readonly T[]): T | undefined {
  const rules: readonly ((other: Placement) => boolean)[] = [
    (other) => other.id === live.id && other.nodeAddress === live.nodeAddress,
    (other) => other.id === live.id && other.port === live.port,
    // Some programs choose a new ID at every start.
    (other) => other.address === live.address && other.port === live.port && live.port > 0,
  ];
  for (const rule of rules) {
    const matches = candidates.filter(rule);
    if (matches.length > 0) return matches.length === 1 ? matches[0] : undefined;
  }
  return undefined;
}
