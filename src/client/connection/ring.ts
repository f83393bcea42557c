/** A client's endpoints, arranged in a ring for failover. */

import { lineageOf } from '../../base/lineage.js';
import type { Log } from '../../base/log.js';
import type { Random } from '../../base/random.js';
import type { ResponseHeader } from '../../wire/proto/gen/quorate.js';
import type { CacheOrigin } from '../cache-label.js';
import type { Tuning } from '../options.js';
import { Backoff } from './backoff.js';
import { Endpoint } from './endpoint.js';
import type { Transport } from './transport.js';

/** The fields that all responses share. */
export interface RpcResponse {
  readonly header?: ResponseHeader | null;
}

export class Ring {
  /** When the client last gave up an endpoint that has never responded (failback.ts), by performance.now(). */
  failedBackAt = 0;
  private endpoints: Endpoint[];
  /** The addresses that the caller configured. They are kept even if the membership does not list them. */
  private readonly configured: ReadonlySet<string>;
  /** Endpoints that receive no new calls. Their calls in flight may still finish. */
  private readonly retired: Endpoint[] = [];
  private position: number;
  /** The direction of failover, which differs between clients so that a failed member's clients do not all move to one. */
  private readonly step: 1 | -1;
  /** The hash of the membership that the endpoints came from, or 0 before the first refresh. */
  private membersHash = 0;
  private lastHeader: ResponseHeader | undefined;

  /** @param addresses Must not be empty. */
  constructor(
    addresses: readonly string[],
    private readonly open: (address: string) => Transport,
    readonly tuning: Tuning,
    readonly log: Log,
    readonly random: Random,
    /** Called when a response shows that the membership has changed. */
    private readonly onMembershipChange: () => void,
    /** Called when a response shows that its member has more than its share of the clients. */
    private readonly onExcess: () => void,
    /** Called when new calls have moved away from an endpoint that failed. */
    private readonly onFailover: () => void,
  ) {
    this.endpoints = addresses.map((address, position) => new Endpoint(address, position, open));
    this.configured = new Set(addresses);
    // Start at a random endpoint, so that clients spread across the members.
    const start = random() * addresses.length;
    this.position = Math.floor(start);
    this.step = start % 1 > 0.5 ? -1 : 1;
  }

  get size(): number {
    return this.endpoints.length;
  }

  /** The endpoint that new calls and streams try first. */
  get preferred(): Endpoint {
    return this.at(this.position);
  }

  /** The endpoints that have responded at some time. */
  get responsive(): Endpoint[] {
    return this.endpoints.filter(({ hasResponded }) => hasResponded);
  }

  /** Identifies the cluster in cache files. */
  get origin(): CacheOrigin {
    const endpoints = [...this.configured].map((address) => address.toLowerCase());
    const header = this.lastHeader;
    const cluster = header && lineageOf({ clusterId: header.clusterId, eraId: header.timelineId });
    return { cluster, timeline: header?.timelineId, endpoints };
  }

  /** Returns true if every endpoint has failed, and no response has hinted at further members. */
  isExhaustedBy(failed: Pick<ReadonlySet<Endpoint>, 'has'>): boolean {
    const hash = this.lastHeader?.membersHash || this.membersHash;
    return hash === this.membersHash && this.endpoints.every((endpoint) => failed.has(endpoint));
  }

  /** Checks a response's header for a membership change and for a request to rebalance. */
  hear({ header }: RpcResponse, from: Endpoint): void {
    from.hasResponded = true;
    if (header?.timelineId) this.lastHeader = header;
    const hash = header?.membersHash ?? 0;
    if (hash !== 0 && hash !== this.membersHash) this.onMembershipChange();
    if (header?.rebalance) this.onExcess();
  }

  /** Updates the endpoints from the membership, adding new members and retiring removed ones. */
  updateMembers(addresses: readonly string[], membersHash: number): void {
    if (addresses.length === 0) return;
    this.membersHash = membersHash;
    const { preferred } = this;
    const kept = this.endpoints.filter(({ address }) => this.configured.has(address) || addresses.includes(address));
    this.retired.push(...this.endpoints.filter((endpoint) => !kept.includes(endpoint)));
    for (const address of addresses)
      if (!kept.some((endpoint) => endpoint.address === address)) kept.push(new Endpoint(address, 0, this.open));
    this.endpoints = kept;
    for (const [position, endpoint] of kept.entries()) endpoint.position = position;
    this.position = Math.max(0, kept.indexOf(preferred));
  }

  /** Returns the next endpoint in the ring. */
  after(endpoint: Endpoint): Endpoint {
    return this.at(endpoint.position + this.size + this.step);
  }

  find(address: string): Endpoint | undefined {
    return this.endpoints.find((endpoint) => endpoint.address === address);
  }

  isConfigured({ address }: Endpoint): boolean {
    return this.configured.has(address);
  }

  /** Sends new calls to an endpoint. Returns false if it has been retired. */
  prefer(endpoint: Endpoint): boolean {
    if (!this.endpoints.includes(endpoint)) return false;
    this.position = endpoint.position;
    return true;
  }

  /** Moves new calls away from an endpoint that failed or timed out. */
  leave(endpoint: Endpoint, reason: string): void {
    if (endpoint.position !== this.position || this.size === 1) return;
    this.position = this.after(endpoint).position;
    this.log.info({ from: endpoint.address, to: this.preferred.address, why: reason }, 'failed over to another member');
    this.onFailover();
  }

  /** Like leave(), and returns the endpoint on which a stream continues. */
  failOver(endpoint: Endpoint, reason: string): Endpoint {
    this.leave(endpoint, reason);
    const [next, { preferred }] = [this.after(endpoint), this];
    return !next.hasResponded && preferred.hasResponded && preferred !== endpoint ? preferred : next;
  }

  backoff(): Backoff {
    return new Backoff(this.tuning.backoffStartMs, this.tuning.backoffCapMs, this.random);
  }

  /** Closes all endpoints. Returns a promise if it must first wait for shutdown requests in flight. */
  close(): Promise<unknown> | undefined {
    const finalRequests = [...this.endpoints, ...this.retired].flatMap((endpoint) => endpoint.close() ?? []);
    return finalRequests.length === 0 ? undefined : Promise.all(finalRequests);
  }

  private at(position: number): Endpoint {
    const endpoint = this.endpoints[position % this.endpoints.length];
    if (!endpoint) throw new RangeError('a ring has at least one endpoint');
    return endpoint;
  }
}
