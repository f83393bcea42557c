/**
 * Answers DNS queries for the cluster's services. Queries bypass the request handling in src/server: each is answered
 * from an in-memory index, without a quorum. Only a negative response may wait, for an index that trails the member's
 * state. DNS has no authentication, so every client gets the permissions of the `dns` role.
 */

import type { Boundary } from '../../base/faults.js';
import type { Log } from '../../base/log.js';
import type { Random } from '../../base/random.js';
import type { Host } from '../../base/registry/host.js';
import { type Address, parseAddress } from '../../base/settings/address.js';
import { currentVersion } from '../../core/machine/kv/range-query.js';
import { membersService, type NodeRecord, nodeKey, nodeRecordOf } from '../../core/model/agent-record.js';
import { need } from '../../core/model/grant.js';
import { ReadFilter } from '../../core/model/read-filter.js';
import { failureResponse, isNameError, isNegative, type Transport } from '../../foreign/dns/response.js';
import type { Replica } from '../../replica/types.js';
import { actionOfNeed } from '../../server/audit/actions.js';
import type { Audit } from '../../server/audit/audit.js';
import type { AnonymousCallers } from '../../server/auth/anonymous-callers.js';
import { plainAddress } from '../../server/auth/origin.js';
import type { Freshness } from '../../server/call/freshness.js';
import { ServiceIndex } from '../../server/registry/service-index.js';
import { memberEndpoints } from './consul/members.js';
import type { Directory } from './directory.js';
import { RegistryFollower } from './follower.js';
import { respondTo } from './message.js';
import { hostOfMember, type NameServer, nameServerHosts } from './name-servers.js';

export interface DnsResolverOptions {
  readonly address: Address;
  /** Other members that answer DNS queries. */
  readonly nameServers: readonly NameServer[];
  readonly replica: Replica;
  /** The member's service index. By default the resolver creates its own. */
  readonly instances?: ServiceIndex;
  /** The default namespace for names that do not include one. */
  readonly namespace: string;
  /** Settings of the `consul` zone. Its nodes are the Consul nodes and the cluster's members. */
  readonly consul: { readonly datacenter: string; readonly namespace: string; readonly enabled?: boolean };
  /** How long resolvers may cache a response. */
  readonly ttlSeconds: number;
  /** The age of this member's state above which queries get SERVFAIL. Unlimited by default. */
  readonly maxStaleMs?: number | undefined;
  readonly freshness?: Pick<Freshness, 'isCutOff' | 'staleMs' | 'isLeftBehind' | 'cutOffListeners'>;
  readonly random: Random;
  readonly log: Log;
  /** Counts DNS queries as anonymous requests. */
  readonly anonymous?: AnonymousCallers;
  /** Records queries for services that the `dns` role may not read. */
  readonly audit?: Pick<Audit, 'note'>;
}

/** Undefined if the message must be ignored. A promise is never rejected. */
export type DnsResponse = Buffer | undefined | Promise<Buffer | undefined>;

export class DnsResolver {
  private readonly follower: RegistryFollower;
  private readonly boundary: Boundary;
  private isStarted = false;
  /** The cached list of name servers. It is rebuilt when the cluster's membership changes. */
  private hosts: { readonly membersHash: number; readonly list: readonly Host[] } | undefined;

  constructor(private readonly options: DnsResolverOptions) {
    const { replica, freshness, instances = new ServiceIndex(replica) } = options;
    this.follower = new RegistryFollower(replica, instances, options.namespace, options.consul.namespace, freshness);
    this.boundary = replica.faults.boundary('dns', options.log);
  }

  /** Starts building the index. Later calls do nothing. */
  start(): void {
    if (!this.isStarted) this.follower.start();
    this.isStarted = true;
  }

  stop(): void {
    this.follower.stop();
  }

  /** Queries get SERVFAIL until the index is complete and this member has caught up, or has found that it cannot. */
  get isReady(): boolean {
    return this.follower.directory !== undefined;
  }

  get maxStaleMs(): number | undefined {
    return this.options.maxStaleMs;
  }

  private get directory(): Directory | undefined {
    const { replica, freshness, maxStaleMs = Number.POSITIVE_INFINITY } = this.options;
    if (replica.differsFromMajority || replica.hasSteppedAside() || freshness?.isLeftBehind) return undefined;
    return (freshness?.staleMs ?? 0) > maxStaleMs ? undefined : this.follower.directory;
  }

  respond(query: Buffer, transport: Transport, from: string | undefined): DnsResponse {
    return this.guarded(query, () => this.resolve(query, transport, from));
  }

  private guarded(query: Buffer, respond: () => DnsResponse): DnsResponse {
    let response: DnsResponse;
    const attempt = (build: () => DnsResponse): boolean =>
      this.boundary.attempt('a query', () => {
        response = build();
      });
    if (!attempt(respond)) attempt(() => failureResponse(query));
    return response;
  }

  /** @param awaited the revision that the query has already waited for */
  private resolve(query: Buffer, transport: Transport, from: string | undefined, awaited?: number): DnsResponse {
    const { ttlSeconds, random, replica, anonymous, audit } = this.options;
    const filter = new ReadFilter(replica.machine.auth.dnsPermissions);
    let response = respondTo(query, transport, {
      filter,
      directory: this.directory,
      consul:
        this.options.consul.enabled === false
          ? undefined
          : {
              directory: this.follower.consul,
              datacenter: this.options.consul.datacenter,
              nodeOf: (name) => this.nodeOf(name, filter),
              members: () => memberEndpoints(replica, this.options.consul.namespace, filter),
            },
      ttlSeconds,
      random,
      serial: replica.machine.revision % 2 ** 32,
      nameServers: () => this.nameServers(),
    });
    // Waiting for later changes too would never end while another service keeps changing.
    const revision = awaited ?? replica.machine.revision;
    if (response && isNegative(response) && !this.follower.hasReached(revision)) {
      const waiting = awaited === undefined ? this.follower.waitFor(revision) : undefined;
      if (waiting !== undefined)
        return waiting.then(() => this.guarded(query, () => this.resolve(query, transport, from, revision)));
      // An empty response stays, because some resolvers discard a name's A records if its AAAA query fails.
      if (isNameError(response)) response = failureResponse(query);
    }
    if (!response) return undefined;
    const address = plainAddress(from);
    anonymous?.count(address, 'dns');
    if (filter.shown?.kind === 'service' && filter.shown.end === undefined)
      replica.subscribers.readers.note(filter.shown.key, address, { protocol: 'DNS', ttlMs: ttlSeconds * 1_000 });
    if (filter.missing && isNameError(response)) {
      const who = { via: 'anonymous', from: address, protocol: 'dns', call: 'dns' } as const;
      audit?.note(who, actionOfNeed(filter.missing), 'PERMISSION_DENIED');
    }
    return response;
  }

  private nodeOf(name: string, filter: ReadFilter): Pick<NodeRecord, 'name' | 'address' | 'meta'> | undefined {
    const { machine, members } = this.options.replica;
    const version = currentVersion(machine, nodeKey(name));
    if (version && this.follower.consul.showsNode(name, filter)) return nodeRecordOf(version);
    const member = members.find((each) => each.name.toLowerCase() === name);
    const address = member && parseAddress(member.clientAddress);
    const toRead = need.service('read', this.options.consul.namespace, membersService);
    return address && filter.shows(toRead) ? { name, address: hostOfMember(address.host)?.text ?? '' } : undefined;
  }

  private nameServers(): readonly Host[] {
    const { address, nameServers, replica } = this.options;
    const { membersHash, members } = replica;
    if (this.hosts?.membersHash !== membersHash)
      this.hosts = { membersHash, list: nameServerHosts(address, nameServers, members) };
    return this.hosts.list;
  }
}
