/**
 * Serves DNS for the cluster's services, over UDP and TCP on one port. Queries bypass the request handling in
 * src/server: each is answered synchronously from an in-memory index, so there is nothing to wait for or cancel. DNS
 * has no authentication, so every client gets the permissions of the `dns` role.
 */

import { createSocket, type Socket } from 'node:dgram';
import { lookup } from 'node:dns/promises';
import { type AddressInfo, createServer, type Server } from 'node:net';
import type { Address } from '../../base/address.js';
import { formatAddress, parseAddress } from '../../base/address.js';
import type { Boundary } from '../../base/faults.js';
import { limits } from '../../base/limits.js';
import type { Log } from '../../base/log.js';
import { portError } from '../../base/port-error.js';
import type { Random } from '../../base/random.js';
import { current } from '../../core/machine/kv/range-query.js';
import { membersService, type NodeRecord, nodeKey, nodeRecordOf } from '../../core/model/agent-record.js';
import { need } from '../../core/model/grant.js';
import { ReadFilter } from '../../core/model/read-filter.js';
import { AddressCounts, addressShare } from '../../net/connections/address-counts.js';
import { Connections } from '../../net/connections/connections.js';
import { SerialConnection } from '../../net/connections/serial-connection.js';
import type { Replica } from '../../replica/types.js';
import { actionOfNeed } from '../../server/audit/actions.js';
import type { Audit } from '../../server/audit/audit.js';
import type { AnonymousCallers } from '../../server/auth/anonymous-callers.js';
import { plainAddress } from '../../server/auth/origin.js';
import { InstanceMirror } from '../../server/registry/mirror.js';
import { memberEndpoints } from './consul/members.js';
import type { Host } from './endpoints.js';
import { RegistryFollower } from './follower.js';
import { failureResponse, isNameError, respondTo, type Transport } from './message.js';
import { hostOfMember, type NameServer, nameServerHosts } from './name-servers.js';
import { DnsTcpConnection } from './tcp.js';
import { serveDatagrams } from './udp.js';

export interface DnsServerOptions {
  readonly address: Address;
  /** Other members that answer DNS queries. */
  readonly nameServers: readonly NameServer[];
  readonly replica: Replica;
  /** The member's instance mirror. By default the server creates its own. */
  readonly instances?: InstanceMirror;
  /** The default namespace for names that do not include one. */
  readonly namespace: string;
  /** Settings of the `consul` zone. Its nodes are the Consul nodes and the cluster's members. */
  readonly consul: { readonly datacenter: string; readonly namespace: string; readonly enabled?: boolean };
  /** How long resolvers may cache a response. */
  readonly ttlSeconds: number;
  readonly random: Random;
  readonly log: Log;
  /** The process-wide connection limiter. Unlimited by default. */
  readonly connections?: Connections;
  /** Counts DNS queries as anonymous requests. */
  readonly anonymous?: AnonymousCallers;
  /** Records queries for services that the `dns` role may not read. */
  readonly audit?: Pick<Audit, 'note'>;
}

export class DnsServer {
  private readonly follower: RegistryFollower;
  private readonly boundary: Boundary;
  private readonly tcp: Server;
  private udp: Socket | undefined;
  /** Cached name server list, valid for one membership. */
  private hosts: { readonly membersHash: number; readonly list: readonly Host[] } | undefined;
  private readonly tcpConnections = new Set<DnsTcpConnection>();

  constructor(private readonly options: DnsServerOptions) {
    const { replica, instances = new InstanceMirror(replica), connections = Connections.unbounded() } = options;
    this.follower = new RegistryFollower(replica, instances, options.namespace, options.consul.namespace);
    this.boundary = replica.faults.boundary('dns', options.log);
    const callers = new AddressCounts();
    this.tcp = createServer((socket) => {
      if (!callers.admit(socket, limits.dnsConnections * addressShare)) {
        socket.destroy();
        return;
      }
      const connection = new SerialConnection(connections.enter(socket), () => void socket.destroy());
      const conversation = new DnsTcpConnection(socket, (query) => {
        const handleQuery = connection.begin() ? this.handleQuery(query, 'tcp', socket.remoteAddress) : undefined;
        connection.end();
        return handleQuery;
      });
      this.tcpConnections.add(conversation);
      socket.on('close', () => this.tcpConnections.delete(conversation));
    });
    this.tcp.maxConnections = limits.dnsConnections;
  }

  get port(): number {
    return (this.tcp.address() as AddressInfo).port;
  }

  /**
   * Binds the address and starts serving. Queries get SERVFAIL until this member has caught up, and while its data has
   * diverged from the majority.
   * @throws FatalError PORT
   */
  async start(): Promise<void> {
    const { address } = this.options;
    try {
      const { address: host, family } = await lookup(address.host);
      await listen(this.tcp, host, address.port);
      const udp = createSocket(family === 6 ? 'udp6' : 'udp4');
      this.udp = udp;
      await bind(udp, host, this.port);
      serveDatagrams(udp, (query, from) => this.handleQuery(query, 'udp', from));
      for (const server of [this.tcp, udp]) server.on('error', (error) => this.onError(error));
    } catch (error) {
      this.close();
      throw portError('dns', formatAddress(address), error as NodeJS.ErrnoException);
    }
    this.follower.start();
  }

  /** Stops serving. Resolvers fail over to another member. */
  stop(): void {
    this.follower.stop();
    this.close();
  }

  private close(): void {
    if (this.tcp.listening) this.tcp.close();
    for (const conversation of this.tcpConnections) conversation.close();
    this.udp?.close();
    this.udp = undefined;
  }

  private handleQuery(query: Buffer, transport: Transport, from: string | undefined): Buffer | undefined {
    let handleQuery: Buffer | undefined;
    const attempt = (respond: () => Buffer | undefined): boolean =>
      this.boundary.attempt('a query', () => {
        handleQuery = respond();
      });
    if (!attempt(() => this.resolve(query, transport, from))) attempt(() => failureResponse(query));
    return handleQuery;
  }

  private resolve(query: Buffer, transport: Transport, from: string | undefined): Buffer | undefined {
    const { ttlSeconds, random, replica, anonymous, audit } = this.options;
    const filter = new ReadFilter(replica.machine.auth.dnsRights);
    const handleQuery = respondTo(query, transport, {
      filter,
      directory: replica.differsFromMajority ? undefined : this.follower.directory,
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
    if (!handleQuery) return undefined;
    const address = plainAddress(from);
    anonymous?.count(address, 'dns');
    if (filter.missing && isNameError(handleQuery)) {
      const who = { via: 'anonymous', from: address, protocol: 'dns', call: 'dns' } as const;
      audit?.note(who, actionOfNeed(filter.missing), 'PERMISSION_DENIED');
    }
    return handleQuery;
  }

  private nodeOf(name: string, filter: ReadFilter): Pick<NodeRecord, 'name' | 'address' | 'meta'> | undefined {
    const { machine, members } = this.options.replica;
    const version = current(machine, nodeKey(name));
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

  /** Handles a socket error, such as too many open files. One query is lost, but the port stays open. */
  private onError(error: Error): void {
    this.options.log.warn({ err: error }, 'dropped a DNS query because of a socket error');
  }
}

function listen(server: Server, host: string, port: number): Promise<void> {
  return new Promise((resolve, reject) => {
    server.once('error', reject);
    server.listen({ host, port }, () => {
      server.off('error', reject);
      resolve();
    });
  });
}

function bind(socket: Socket, address: string, port: number): Promise<void> {
  return new Promise((resolve, reject) => {
    socket.once('error', reject);
    socket.bind({ address, port, exclusive: true }, () => {
      socket.off('error', reject);
      resolve();
    });
  });
}
