import type { Host } from '../../base/registry/host.js';
import { Class, type Question, Type } from '../../foreign/dns/query.js';
import { Rcode } from '../../foreign/dns/rcode.js';
import { failed, type Reply } from '../../foreign/dns/response.js';
import type { AddressRecord, Resource, SoaRecord, SrvRecord } from '../../foreign/dns/writer.js';
import { parseConsulName } from './consul/names.js';
import { type ConsulContext, consulReply } from './consul/reply.js';
import type { Directory } from './directory.js';
import { type Endpoints, endpointsOf, type PortOf, portNamed } from './endpoints.js';
import { nameOfAddress, type ParsedName, parseName, zone } from './names.js';
import { sample } from './sample.js';
import { isSrvPort } from './srv.js';
import { type ReplyContext, ZoneReply } from './zone-reply.js';

/** The data that DNS responses are built from. */
export interface ZoneContext extends ReplyContext {
  /** Undefined until this member has loaded the services. */
  readonly directory: Directory | undefined;
  /** The data for the `consul` zone, or undefined if that zone is disabled. */
  readonly consul?: ConsulContext | undefined;
  readonly ttlSeconds: number;
  /** Returns the hosts of the members that serve DNS, starting with this one. */
  readonly nameServers: () => readonly Host[];
}

/** @param maxRecords the most records that could fit in the response */
export function replyTo({ name, type, class: kind }: Question, context: ZoneContext, maxRecords: number): Reply {
  const consulName = context.consul && parseConsulName(name, context.consul.datacenter);
  const parsed = parseName(name);
  const inClass = kind === Class.IN || kind === Class.ANY;
  const isTransfer = type === Type.AXFR || type === Type.IXFR;
  if (!inClass || isTransfer || (parsed.kind === 'foreign' && !consulName)) return failed(Rcode.REFUSED);
  if (!context.directory) return failed(Rcode.SERVFAIL);
  if (context.consul && consulName) return consulReply(name, type, consulName, context.consul, context, maxRecords);
  if (parsed.kind === 'foreign') return failed(Rcode.REFUSED);
  const reply = new ReplyBuilder(name, type, context, context.directory, maxRecords).build(parsed);
  // A response to class ANY is never authoritative (RFC 1035 §6.2).
  return kind === Class.ANY ? { ...reply, authoritative: false } : reply;
}

class ReplyBuilder {
  private readonly ttl: number;
  private isPartial = false;
  private readonly reply = new ZoneReply(() => this.soa());

  constructor(
    /** The queried name with its original case, which the response must preserve because some resolvers verify it. */
    private readonly name: string,
    private readonly type: number,
    private readonly context: ZoneContext,
    private readonly directory: Directory,
    private readonly maxRecords: number,
  ) {
    this.ttl = context.ttlSeconds;
  }

  build(parsed: Exclude<ParsedName, { kind: 'foreign' }>): Reply {
    switch (parsed.kind) {
      case 'zone':
        return this.apex();
      case 'between':
        return this.empty();
      case 'nothing':
        return this.nxdomain();
      case 'address':
        return this.forAddress(parsed.family, parsed.text);
      case 'service':
      case 'protocol':
      case 'port':
        return this.forService(parsed);
    }
  }

  private apex(): Reply {
    const targets = this.isRequested(Type.NS) ? this.context.nameServers().map((host) => this.target(host)) : [];
    const answers: Resource[] = this.isRequested(Type.SOA) ? [this.soa()] : [];
    for (const { name } of targets) answers.push({ type: 'NS', name: this.name, ttl: this.ttl, data: name });
    return this.answer(
      answers,
      targets.flatMap(({ address }) => address ?? []),
    );
  }

  private forAddress(family: 4 | 6, text: string): Reply {
    const type = family === 4 ? 'A' : 'AAAA';
    return this.isRequested(Type[type]) ? this.answer([this.record(type, text)]) : this.empty();
  }

  private forService(parsed: Extract<ParsedName, { kind: 'service' | 'protocol' | 'port' }>): Reply {
    const { name } = parsed;
    const { filter } = this.context;
    const endpoints = this.directory.find(name, filter)?.view(endpointsOf);
    if (!endpoints)
      return parsed.kind === 'service' && this.directory.hasBelow(name, filter.permissions)
        ? this.empty()
        : this.nxdomain();
    if (parsed.kind === 'protocol') return this.empty();
    if (parsed.kind === 'service')
      return this.type === Type.SRV ? this.srv(endpoints, endpoints.defaultPort) : this.hosts(endpoints);
    const portOf = requestedPort(endpoints, parsed.port, name.labels[0]);
    if (!portOf) return this.nxdomain();
    return this.isRequested(Type.SRV) ? this.srv(endpoints, portOf) : this.empty();
  }

  /** Answers with addresses of one family, even for an ANY query (RFC 8482). */
  private hosts({ hosts: { ipv4, ipv6, names } }: Endpoints): Reply {
    const isAny = this.type === Type.ANY;
    if (!isAny && this.type !== Type.A && this.type !== Type.AAAA) return this.empty();
    const type = this.type === Type.A || (isAny && ipv4.length > 0) ? 'A' : 'AAAA';
    if (ipv4.length > 0 || ipv6.length > 0)
      return this.answer(this.sample(type === 'A' ? ipv4 : ipv6).map((address) => this.record(type, address)));
    // A name can have only one CNAME and no other records. The TTL is 0, so that a cached CNAME cannot hide the SRV
    // records.
    const [host] = sample(names, 1, this.context.random);
    if (host === undefined) return this.empty();
    return this.answer([{ type: 'CNAME', name: this.name, ttl: 0, data: host }]);
  }

  private srv(endpoints: Endpoints, portOf: PortOf | undefined): Reply {
    if (!portOf) return this.empty();
    const reachable = endpoints.select((endpoint) => portOf(endpoint) > 0 && isSrvPort(portOf(endpoint)));
    // Deduplicate, because instances may share an address and port, and records must be distinct (RFC 2181 §5).
    const answers = new Map<string, SrvRecord>();
    const additionals = new Map<string, AddressRecord>();
    for (const endpoint of this.sample(reachable)) {
      const { host, weight } = endpoint;
      if (!host) continue;
      const { name: target, address } = this.target(host);
      const data = { weight, port: portOf(endpoint), target };
      answers.set(`${data.port} ${weight} ${target}`, { type: 'SRV', name: this.name, ttl: this.ttl, data });
      if (address) additionals.set(target, address);
    }
    return this.answer([...answers.values()], [...additionals.values()]);
  }

  /** Returns the target name for a host and, if the host is an IP address, the matching address record. */
  private target(host: Host): { readonly name: string; readonly address: AddressRecord | undefined } {
    const name = nameOfAddress(host);
    if (name === undefined) return { name: host.text, address: undefined };
    return { name, address: this.record(host.kind === 'ipv4' ? 'A' : 'AAAA', host.text, name) };
  }

  private isRequested(type: number): boolean {
    return this.type === type || this.type === Type.ANY;
  }

  private sample<T>(items: readonly T[]): T[] {
    this.isPartial = items.length > this.maxRecords;
    return sample(items, this.maxRecords, this.context.random);
  }

  private record(type: 'A' | 'AAAA', data: string, name = this.name): AddressRecord {
    return { type, name, ttl: this.ttl, data };
  }

  private answer(answers: Reply['answers'], additionals: Reply['additionals'] = []): Reply {
    return this.reply.answer(answers, additionals, this.isPartial);
  }

  private empty(): Reply {
    return this.reply.empty();
  }

  private nxdomain(): Reply {
    return this.reply.nxdomain();
  }

  private soa(): SoaRecord {
    const { serial, nameServers } = this.context;
    const [self] = nameServers();
    const data = {
      mname: self ? (nameOfAddress(self) ?? self.text) : zone,
      rname: `hostmaster.${zone}`,
      serial,
      seconds: [60, 10, 3_600, this.ttl],
    } as const;
    return { type: 'SOA', name: zone, ttl: this.ttl, data };
  }
}

/** Returns the selector for the port in an SRV query, or undefined if there is no such port. */
function requestedPort(endpoints: Endpoints, port: string, service: string | undefined): PortOf | undefined {
  if (endpoints.hasPort(port)) return portNamed(port);
  // Clients that are unaware of named ports use the service's name as the port label (RFC 2782).
  return port === service ? endpoints.defaultPort : undefined;
}
