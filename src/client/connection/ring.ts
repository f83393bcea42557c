/** A client's endpoints, arranged in a ring for failover. */

import { lineageOf } from '../../base/lineage.js';
import type { Log } from '../../base/log.js';
import type { Random } from '../../base/random.js';
import type { ResponseHeader } from '../../wire/proto/gen/quorate.js';
import type { CacheOrigin } from '../cache-label.js';
import type { Tuning } from '../options.js';
import { warn } from '../warnings.js';
import { Backoff } from './backoff.js';
import { Endpoint } from './endpoint.js';
import { clusterOf, KnownCluster, otherClusterWarning, type Verdict } from './known-cluster.js';
import { type Arrange, NameAddresses } from './name-addresses.js';
import type { Transport } from './transport.js';
import { VerifiedTransport } from './verified-transport.js';

/** The fields that all responses share. */
export interface RpcResponse {
  readonly header?: ResponseHeader | null;
}

export interface RingHost {
  open(address: string, arrange?: Arrange): Transport;
  /** Whether the connections to an address use no TLS, and may leave this host. */
  isExposed(address: string): boolean;
  /** Called when a response shows that the membership has changed. */
  onMembershipChange(): void;
  /** Called when a response shows that its member has more than its share of the clients. */
  onExcess(): void;
  /** Called when new calls have moved away from an endpoint that failed. */
  onFailover(): void;
  /** Called when a configured endpoint has shown that the learned one in use belongs to a previous cluster. */
  onRebuilt(configured: Endpoint): void;
}

export class Ring {
  /** The cluster that a learned address must lead to. */
  cluster = new KnownCluster();
  /** When the client last gave up an endpoint that has never responded (failback.ts), by performance.now(). */
  failedBackAt = 0;
  private endpoints: Endpoint[] = [];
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
  /** The addresses that the members advertise. */
  private advertised: readonly string[] = [];
  /** The addresses that have led to another cluster, and when each is due for another probe, by performance.now(). */
  private readonly foreign = new Map<string, number>();

  /** @param addresses Must not be empty. */
  constructor(
    addresses: readonly string[],
    private readonly host: RingHost,
    readonly tuning: Tuning,
    readonly log: Log,
    readonly random: Random,
  ) {
    for (const address of addresses) this.configure(address);
    this.configured = new Set(addresses);
    // Start at a random endpoint, so that clients spread across the members.
    const start = random() * addresses.length;
    this.position = Math.floor(start);
    this.step = start % 1 > 0.5 ? -1 : 1;
  }

  /** The number of endpoints that failover tries. */
  get size(): number {
    return this.endpoints.reduce((count, { isForeign }) => (isForeign ? count : count + 1), 0);
  }

  /** The endpoint that new calls and streams try first. */
  get preferred(): Endpoint {
    return this.at(this.position);
  }

  /** The endpoints that failover tries, starting with the preferred one. */
  get inTurn(): Endpoint[] {
    const { endpoints, position } = this;
    return [...endpoints.slice(position), ...endpoints.slice(0, position)].filter(({ isForeign }) => !isForeign);
  }

  /** The endpoints that have responded at some time. */
  get responsive(): Endpoint[] {
    return this.endpoints.filter(({ hasResponded, isForeign }) => hasResponded && !isForeign);
  }

  /** Identifies the cluster in cache files. */
  get origin(): CacheOrigin {
    const endpoints = [...this.configured].map((address) => address.toLowerCase());
    const header = this.lastHeader;
    const cluster = header && lineageOf({ clusterId: header.clusterId, eraId: header.timelineId });
    return { cluster, timeline: header?.timelineId, endpoints };
  }

  /** True if a large response from any member was still arriving within the last `ms`. */
  isReceiving(ms: number): boolean {
    return this.endpoints.some((endpoint) => endpoint.isReceiving(ms));
  }

  /** Returns true if every endpoint has failed, and no response has hinted at further members. */
  isExhaustedBy(failed: Pick<ReadonlySet<Endpoint>, 'has'>): boolean {
    const hash = this.lastHeader?.membersHash || this.membersHash;
    return hash === this.membersHash && this.endpoints.every((endpoint) => endpoint.isForeign || failed.has(endpoint));
  }

  /** Checks a response's header for a membership change and for a request to rebalance. */
  hear({ header }: RpcResponse, from: Endpoint): void {
    from.hasResponded = true;
    from.heardAt = performance.now();
    if (header?.clusterId) this.noteCluster(header, from);
    if (header?.timelineId) this.lastHeader = header;
    const hash = header?.membersHash ?? 0;
    if (hash !== 0 && hash !== this.membersHash) this.host.onMembershipChange();
    if (header?.rebalance) this.host.onExcess();
  }

  /** Updates the endpoints from the membership, adding new members and retiring removed ones. */
  updateMembers(addresses: readonly string[], membersHash: number): void {
    if (addresses.length === 0) return;
    this.membersHash = membersHash;
    this.advertised = addresses;
    const { preferred } = this;
    const kept = this.endpoints.filter(({ address }) => this.configured.has(address) || addresses.includes(address));
    this.retired.push(...this.endpoints.filter((endpoint) => !kept.includes(endpoint)));
    for (const address of addresses)
      if (!kept.some((endpoint) => endpoint.address === address)) kept.push(this.learned(address));
    this.endpoints = kept;
    for (const [position, endpoint] of kept.entries()) endpoint.position = position;
    this.position = Math.max(0, kept.indexOf(preferred));
  }

  /** Returns the next endpoint in the ring that may lead to the cluster. A configured one always may. */
  after(endpoint: Endpoint): Endpoint {
    const next = this.at(endpoint.position + this.endpoints.length + this.step);
    return next.isForeign ? this.after(next) : next;
  }

  /** If a host name has several endpoints, prefers one that has responded. */
  find(address: string): Endpoint | undefined {
    const all = this.findAll(address);
    return all.find(({ hasResponded }) => hasResponded) ?? all[0];
  }

  findAll(address: string): Endpoint[] {
    return this.endpoints.filter((endpoint) => endpoint.address === address);
  }

  isConfigured({ address }: Endpoint): boolean {
    return this.configured.has(address);
  }

  /** True if the address is no member's own, so that a new connection may reach another member. */
  mayBeShared({ address }: Endpoint): boolean {
    return this.configured.has(address) && !this.advertised.includes(address);
  }

  /** Probes the addresses that have led to another cluster again, in the background. Call it when a member has failed. */
  recheckForeign(): void {
    const now = performance.now();
    for (const endpoint of this.endpoints) {
      if (!endpoint.isForeign || now < (this.foreign.get(endpoint.address) ?? 0)) continue;
      this.foreign.set(endpoint.address, now + this.tuning.deniedMs);
      const { transport } = endpoint;
      if (transport instanceof VerifiedTransport) transport.check(this.tuning.hedgeAfterMs);
    }
  }

  /** Sends new calls to an endpoint. Returns false if it has been retired. */
  prefer(endpoint: Endpoint): boolean {
    if (!this.endpoints.includes(endpoint)) return false;
    this.position = endpoint.position;
    return true;
  }

  /** Moves new calls away from an endpoint that failed or timed out. */
  leave(endpoint: Endpoint, reason: string): void {
    this.recheckForeign();
    if (endpoint.position !== this.position || this.after(endpoint) === endpoint) return;
    this.position = this.after(endpoint).position;
    this.log.info({ from: endpoint.address, to: this.preferred.address, why: reason }, 'failed over to another member');
    this.host.onFailover();
  }

  /** Like leave(), and returns the endpoint on which a stream continues. */
  failOver(endpoint: Endpoint, reason: string): Endpoint {
    this.leave(endpoint, reason);
    const [next, { preferred }] = [this.after(endpoint), this];
    return !next.hasResponded && preferred.hasResponded && !preferred.isForeign && preferred !== endpoint
      ? preferred
      : next;
  }

  /**
   * Call this when a connection has gone silent. Whatever has lost it, such as a NAT while the process was frozen, has
   * probably lost the other quiet ones too. Replacing them costs less than waiting on each in turn.
   */
  disconnectQuiet(except: Endpoint): void {
    const quietSince = performance.now() - this.tuning.watchQuietMs;
    for (const endpoint of this.endpoints) {
      if (endpoint === except || endpoint.heardAt === undefined || endpoint.heardAt > quietSince) continue;
      // Once is enough, so that members that are merely overloaded get no further connections.
      endpoint.heardAt = undefined;
      endpoint.transport.disconnect();
    }
  }

  backoff(): Backoff {
    return new Backoff(this.tuning.backoffStartMs, this.tuning.backoffCapMs, this.random);
  }

  /** Closes all endpoints. Returns a promise if it must first wait for shutdown requests in flight. */
  close(): Promise<unknown> | undefined {
    const finalRequests = [...this.endpoints, ...this.retired].flatMap((endpoint) => endpoint.close() ?? []);
    return finalRequests.length === 0 ? undefined : Promise.all(finalRequests);
  }

  private configure(address: string): void {
    const add = (slot: number): void => {
      const open = (): Transport => {
        const transport = this.host.open(address, name.arrangeFor(slot));
        return this.host.isExposed(address) ? new VerifiedTransport(transport, true) : transport;
      };
      this.endpoints.push(new Endpoint(address, this.endpoints.length, open));
    };
    const name = new NameAddresses(add);
    add(0);
  }

  private learned(address: string): Endpoint {
    const open = () =>
      new VerifiedTransport(this.host.open(address), this.host.isExposed(address), {
        cluster: this.cluster,
        onVerdict: (verdict, shown) => this.onVerdict(endpoint, verdict, shown),
      });
    const endpoint = new Endpoint(address, 0, open);
    return endpoint;
  }

  private onVerdict(endpoint: Endpoint, verdict: Verdict, shown: string): void {
    const { address } = endpoint;
    endpoint.cluster = shown;
    endpoint.isForeign = verdict === 'other';
    endpoint.hasResponded ||= verdict === 'same';
    if (!endpoint.isForeign) return;
    if (!this.foreign.has(address))
      warn(this.log, { code: 'QUORATE_OTHER_CLUSTER', message: otherClusterWarning, fields: { address } });
    this.foreign.set(address, performance.now() + this.tuning.deniedMs);
    // The other cluster should not count this client as one of its own.
    endpoint.transport.disconnect();
  }

  private noteCluster(header: ResponseHeader, from: Endpoint): void {
    const { lastHeader } = from;
    from.lastHeader = header;
    const isAsBefore = lastHeader?.timelineId === header.timelineId && lastHeader.clusterId === header.clusterId;
    if (isAsBefore && !lastHeader.staleMs) return;
    from.cluster = clusterOf(header);
    if (!this.isConfigured(from)) return;
    this.cluster.note(from.address, from.cluster, header.staleMs > 0);
    for (const endpoint of this.endpoints)
      if (endpoint.isForeign && this.cluster.verdictOn(endpoint.cluster ?? '') === 'same') endpoint.isForeign = false;
    const { preferred } = this;
    if (!this.isConfigured(preferred) && preferred.cluster && this.cluster.verdictOn(preferred.cluster) === 'other')
      this.host.onRebuilt(from);
  }

  private at(position: number): Endpoint {
    const endpoint = this.endpoints[position % this.endpoints.length];
    if (!endpoint) throw new RangeError('a ring has at least one endpoint');
    return endpoint;
  }
}
