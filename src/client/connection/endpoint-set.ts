/** A client's endpoints: the configured ones, and those that it has learned from the membership. */

import { lineageOf } from '../../base/lineage.js';
import type { ResponseHeader } from '../../wire/proto/gen/quorate.js';
import type { CacheOrigin } from '../cache-label.js';
import type { Tuning } from '../options.js';
import { Endpoint } from './endpoint.js';
import { clusterOf, KnownCluster } from './known-cluster.js';
import { type Arrange, NameAddresses } from './name-addresses.js';
import type { Transport } from './transport.js';
import { Verification } from './verification.js';

export interface EndpointSetHost {
  readonly tuning: Tuning;
  open(address: string, arrange?: Arrange): Transport;
  /** Whether the connections to an address use no TLS, and may leave this host. */
  isExposed(address: string): boolean;
  /** Called when a response shows that the membership has changed. */
  onMembershipChange(): void;
  /** Called when a response shows that its member has more than its share of the clients. */
  onExcess(): void;
  /** Called when there is new evidence about an endpoint, or a new connection to it. */
  onChange(endpoint: Endpoint): void;
}

export class EndpointSet {
  /** The cluster that a learned address must lead to. */
  cluster = new KnownCluster();
  all: Endpoint[] = [];
  /** The addresses that the caller configured. They are kept even if the membership does not list them. */
  private readonly configured: ReadonlySet<string>;
  /** Endpoints that receive no new calls. Their calls in flight may still finish. */
  private readonly retired: Endpoint[] = [];
  /** The hash of the membership that the endpoints came from, or 0 before the first refresh. */
  private membersHash = 0;
  private lastHeader: ResponseHeader | undefined;
  private advertised: readonly string[] = [];

  /** @param addresses Must not be empty. */
  constructor(
    addresses: readonly string[],
    private readonly host: EndpointSetHost,
  ) {
    this.configured = new Set(addresses);
    for (const address of addresses) {
      const add = (slot: number) => this.all.push(this.create(address, name.arrangeFor(slot)));
      const name: NameAddresses = new NameAddresses(add);
      add(0);
    }
  }

  /** The number of endpoints that failover tries. */
  get size(): number {
    return this.all.filter(({ state }) => state !== 'foreign').length;
  }

  /** False while a response has hinted at further members. */
  get isComplete(): boolean {
    return (this.lastHeader?.membersHash || this.membersHash) === this.membersHash;
  }

  /** Identifies the cluster in cache files. */
  get origin(): CacheOrigin {
    const endpoints = [...this.configured].map((address) => address.toLowerCase());
    const header = this.lastHeader;
    const cluster = header && lineageOf({ clusterId: header.clusterId, eraId: header.timelineId });
    return { cluster, timeline: header?.timelineId, endpoints };
  }

  /** Adds new members, and retires removed ones. */
  update(addresses: readonly string[], membersHash: number): void {
    if (addresses.length === 0) return;
    this.membersHash = membersHash;
    this.advertised = addresses;
    const kept = this.all.filter(({ address }) => this.configured.has(address) || addresses.includes(address));
    this.retired.push(...this.all.filter((endpoint) => !kept.includes(endpoint)));
    for (const address of addresses)
      if (!kept.some((each) => each.address === address)) kept.push(this.create(address));
    this.all = kept;
  }

  /** If a host name has several endpoints, prefers one that has responded. */
  find(address: string): Endpoint | undefined {
    const all = this.findAll(address);
    return all.find(({ hasResponded }) => hasResponded) ?? all[0];
  }

  findAll(address: string): Endpoint[] {
    return this.all.filter((endpoint) => endpoint.address === address);
  }

  isConfigured({ address }: Endpoint): boolean {
    return this.configured.has(address);
  }

  /** True if the address is no member's own, so that a new connection may reach another member. */
  mayBeShared({ address }: Endpoint): boolean {
    return this.configured.has(address) && !this.advertised.includes(address);
  }

  close(): void {
    for (const endpoint of [...this.all, ...this.retired]) endpoint.close();
  }

  private create(address: string, arrange?: Arrange): Endpoint {
    const { host } = this;
    const isLearned = !this.configured.has(address);
    const expected = () => (isLearned && !this.cluster.isEmpty ? this.cluster : undefined);
    const endpoint: Endpoint = new Endpoint(address, new Verification(host.isExposed(address), expected), {
      tuning: host.tuning,
      open: () => host.open(address, arrange),
      onHeader: (header, previous) => this.onHeader(endpoint, header, previous),
      onChange: () => host.onChange(endpoint),
    });
    return endpoint;
  }

  private onHeader(from: Endpoint, header: ResponseHeader, previous: ResponseHeader | undefined): void {
    const isAsBefore = previous?.timelineId === header.timelineId && previous.clusterId === header.clusterId;
    if (header.timelineId) this.lastHeader = header;
    if (header.clusterId && (!isAsBefore || previous.staleMs)) this.noteCluster(from, header);
    if (header.membersHash && header.membersHash !== this.membersHash) this.host.onMembershipChange();
    if (header.rebalance) this.host.onExcess();
  }

  /** A configured endpoint may lead to a rebuilt cluster at any time, which reverses the verdicts on learned ones. */
  private noteCluster(from: Endpoint, header: ResponseHeader): void {
    from.cluster = clusterOf(header);
    if (!this.isConfigured(from)) return;
    this.cluster.note(from.address, from.cluster, header.staleMs > 0);
    for (const endpoint of this.all) {
      if (this.isConfigured(endpoint) || endpoint.cluster === undefined) continue;
      if ((this.cluster.verdictOn(endpoint.cluster) === 'other') !== (endpoint.state === 'foreign'))
        endpoint.resetState();
    }
    this.host.onChange(from);
  }
}
