import { consulMeaning } from './consul/names.js';
import { type ConsulKnowledge, replyOfConsul } from './consul/reply.js';
import type { Directory } from './directory.js';
import { draw } from './draw.js';
import { type Endpoints, type Host, type PortOf, portNamed } from './endpoints.js';
import { type Meaning, meaningOf, nameOfAddress, zone } from './names.js';
import { Class, type Question, Type } from './query.js';
import { Rcode } from './rcode.js';
import { isSrvPort } from './srv.js';
import type { AddressRecord, Resource, SoaRecord, SrvRecord } from './writer.js';
import { type Reply, type ReplyContext, ZoneReply } from './zone-reply.js';

/** The data that DNS responses are built from. */
export interface Knowledge extends ReplyContext {
  /** Undefined until this member has loaded the services. */
  readonly directory: Directory | undefined;
  /** The data for the `consul` zone, or undefined if that zone is disabled. */
  readonly consul?: ConsulKnowledge | undefined;
  readonly ttlSeconds: number;
  /** Returns the hosts of the members that serve DNS, starting with this one. */
  readonly nameServers: () => readonly Host[];
}

/** @param maxRecords the most records that could fit in the response */
export function replyTo({ name, type, class: kind }: Question, knowledge: Knowledge, most: number): Reply {
  const ofConsul = knowledge.consul && consulMeaning(name, knowledge.consul.datacenter);
  const meaning = meaningOf(name);
  const inClass = kind === Class.IN || kind === Class.ANY;
  const isTransfer = type === Type.AXFR || type === Type.IXFR;
  if (!inClass || isTransfer || (meaning.kind === 'foreign' && !ofConsul)) return failed(Rcode.REFUSED);
  if (!knowledge.directory) return failed(Rcode.SERVFAIL);
  if (knowledge.consul && ofConsul) return replyOfConsul(name, type, ofConsul, knowledge.consul, knowledge, most);
  if (meaning.kind === 'foreign') return failed(Rcode.REFUSED);
  const reply = new Answering(name, type, knowledge, knowledge.directory, most).to(meaning);
  // A response to class ANY is never authoritative (RFC 1035 §6.2).
  return kind === Class.ANY ? { ...reply, authoritative: false } : reply;
}

export function failed(rcode: Rcode): Reply {
  return { rcode, authoritative: false, answers: [], authorities: [], additionals: [] };
}

class Answering {
  private readonly ttl: number;
  private isPart = false;
  private readonly reply = new ZoneReply(() => this.soa());

  constructor(
    /** The queried name with its original case, which the response must preserve because some resolvers verify it. */
    private readonly name: string,
    private readonly type: number,
    private readonly knowledge: Knowledge,
    private readonly directory: Directory,
    private readonly most: number,
  ) {
    this.ttl = knowledge.ttlSeconds;
  }

  to(meaning: Exclude<Meaning, { kind: 'foreign' }>): Reply {
    switch (meaning.kind) {
      case 'zone':
        return this.apex();
      case 'between':
        return this.empty();
      case 'nothing':
        return this.nothing();
      case 'address':
        return this.ofAddress(meaning.family, meaning.text);
      case 'service':
      case 'protocol':
      case 'port':
        return this.ofService(meaning);
    }
  }

  private apex(): Reply {
    const targets = this.isAsked(Type.NS) ? this.knowledge.nameServers().map((host) => this.target(host)) : [];
    const answers: Resource[] = this.isAsked(Type.SOA) ? [this.soa()] : [];
    for (const { name } of targets) answers.push({ type: 'NS', name: this.name, ttl: this.ttl, data: name });
    return this.answer(
      answers,
      targets.flatMap(({ address }) => address ?? []),
    );
  }

  private ofAddress(family: 4 | 6, text: string): Reply {
    const type = family === 4 ? 'A' : 'AAAA';
    return this.isAsked(Type[type]) ? this.answer([this.record(type, text)]) : this.empty();
  }

  private ofService(meaning: Extract<Meaning, { kind: 'service' | 'protocol' | 'port' }>): Reply {
    const { name } = meaning;
    const { filter } = this.knowledge;
    const endpoints = this.directory.find(name, filter);
    if (!endpoints)
      return meaning.kind === 'service' && this.directory.hasBelow(name, filter.rights) ? this.empty() : this.nothing();
    if (meaning.kind === 'protocol') return this.empty();
    if (meaning.kind === 'service')
      return this.type === Type.SRV ? this.srv(endpoints, endpoints.ownPort) : this.hosts(endpoints);
    const portOf = portAsked(endpoints, meaning.port, name.labels[0]);
    if (!portOf) return this.nothing();
    return this.isAsked(Type.SRV) ? this.srv(endpoints, portOf) : this.empty();
  }

  /** Answers with addresses of one family, even for an ANY query (RFC 8482). */
  private hosts({ hosts: { ipv4, ipv6, names } }: Endpoints): Reply {
    const isAny = this.type === Type.ANY;
    if (!isAny && this.type !== Type.A && this.type !== Type.AAAA) return this.empty();
    const type = this.type === Type.A || (isAny && ipv4.length > 0) ? 'A' : 'AAAA';
    if (ipv4.length > 0 || ipv6.length > 0)
      return this.answer(this.draw(type === 'A' ? ipv4 : ipv6).map((address) => this.record(type, address)));
    // A name can have only one CNAME and no other records. The TTL is 0, so that a cached CNAME cannot hide the SRV
    // records.
    const [host] = draw(names, 1, this.knowledge.random);
    if (host === undefined) return this.empty();
    return this.answer([{ type: 'CNAME', name: this.name, ttl: 0, data: host }]);
  }

  private srv(endpoints: Endpoints, portOf: PortOf | undefined): Reply {
    if (!portOf) return this.empty();
    const reachable = endpoints
      .usable()
      .filter((endpoint) => endpoint.host && portOf(endpoint) > 0 && isSrvPort(portOf(endpoint)));
    // Deduplicate, because instances may share an address and port, and records must be distinct (RFC 2181 §5).
    const answers = new Map<string, SrvRecord>();
    const additionals = new Map<string, AddressRecord>();
    for (const endpoint of this.draw(reachable)) {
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

  private isAsked(type: number): boolean {
    return this.type === type || this.type === Type.ANY;
  }

  private draw<T>(items: readonly T[]): T[] {
    this.isPart = items.length > this.most;
    return draw(items, this.most, this.knowledge.random);
  }

  private record(type: 'A' | 'AAAA', data: string, name = this.name): AddressRecord {
    return { type, name, ttl: this.ttl, data };
  }

  private answer(answers: Reply['answers'], additionals: Reply['additionals'] = []): Reply {
    return this.reply.answer(answers, additionals, this.isPart);
  }

  private empty(): Reply {
    return this.reply.empty();
  }

  private nothing(): Reply {
    return this.reply.nothing();
  }

  private soa(): SoaRecord {
    const { serial, nameServers } = this.knowledge;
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
function portAsked(endpoints: Endpoints, port: string, service: string | undefined): PortOf | undefined {
  if (endpoints.hasPort(port)) return portNamed(port);
  // Clients that are unaware of named ports use the service's name as the port label (RFC 2782).
  return port === service ? endpoints.ownPort : undefined;
}
