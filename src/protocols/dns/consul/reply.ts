import { type Host, hostOf, isHostName } from '../../../base/registry/host.js';
import { omitWithheld } from '../../../base/registry/withheld.js';
import { membersService, type NodeRecord } from '../../../core/model/agent-record.js';
import { hexOf } from '../../../foreign/dns/addresses.js';
import { Type } from '../../../foreign/dns/query.js';
import type { Reply } from '../../../foreign/dns/response.js';
import type { AddressRecord, Resource, SoaRecord, SrvRecord } from '../../../foreign/dns/writer.js';
import { sample } from '../sample.js';
import { isSrvPort, srvWeight } from '../srv.js';
import { type ReplyContext, ZoneReply } from '../zone-reply.js';
import type { ConsulDirectory, ConsulEndpoint } from './directory.js';
import { type ConsulName, consulZone, parseConsulName } from './names.js';

export interface ConsulContext {
  readonly directory: ConsulDirectory;
  readonly datacenter: string;
  /** Returns undefined if the node does not exist or the caller may not see it. */
  readonly nodeOf: (name: string) => Pick<NodeRecord, 'name' | 'address' | 'meta'> | undefined;
  /** Returns the instances of the `consul` service, or none if the caller may not see it. */
  readonly members: () => readonly ConsulEndpoint[];
}

/** A TTL of 0 disables caching, as in Consul. */
const ttl = 0;
const priority = 1;
/** The longest chain of CNAME records that is followed, as in Consul. */
const maxAliases = 3;
/** Bounds the work for one SRV query. Resolvers look up the remaining targets themselves. */
const maxResolvedTargets = 16;

/** @param maxRecords the most records that could fit in the response */
export function consulReply(
  name: string,
  type: number,
  parsed: ConsulName,
  consul: ConsulContext,
  context: ReplyContext,
  maxRecords: number,
): Reply {
  return new ReplyBuilder(name, type, consul, context, maxRecords).build(parsed);
}

class ReplyBuilder {
  private readonly reply = new ZoneReply(() => this.soa());

  constructor(
    private readonly name: string,
    private readonly type: number,
    private readonly consul: ConsulContext,
    private readonly context: ReplyContext,
    private readonly maxRecords: number,
    /** The lowercase names whose CNAME records led to this name. */
    private readonly aliases: readonly string[] = [],
  ) {}

  build(parsed: ConsulName): Reply {
    switch (parsed.kind) {
      case 'zone':
        return this.reply.answer(this.isRequested(Type.SOA) ? [this.soa()] : []);
      case 'nothing':
        return this.reply.nxdomain();
      case 'address':
        return this.forHosts([{ kind: parsed.family === 4 ? 'ipv4' : 'ipv6', text: parsed.text }]);
      case 'node':
        return this.forNode(parsed.node);
      case 'reverse':
        return this.forReverse(parsed.address);
      case 'service':
        return this.forService(this.endpointsOf(parsed.service, parsed.tag), parsed.port);
    }
  }

  private endpointsOf(service: string, tag: string | undefined): readonly ConsulEndpoint[] {
    const found = this.consul.directory.find(service, tag, this.context.filter);
    const members = service === membersService && tag === undefined ? this.consul.members() : [];
    return [...found, ...members].map((endpoint) => this.withoutSelfReference(endpoint));
  }

  /** A service whose address is the queried name itself is reached at its node, as in Consul. */
  private withoutSelfReference(endpoint: ConsulEndpoint): ConsulEndpoint {
    const { host, node } = endpoint;
    if (host?.kind !== 'name' || node === undefined || host.text.toLowerCase() !== this.name.toLowerCase())
      return endpoint;
    return { ...endpoint, hasOwnAddress: false, host: hostOf(this.consul.nodeOf(node)?.address ?? '') };
  }

  private forNode(asked: string): Reply {
    const { nodeOf, directory } = this.consul;
    const node = nodeOf(asked) ?? nodeOf(directory.nodeNamed(asked) ?? asked);
    const host = node && hostOf(node.address);
    if (!node || !host) return this.reply.nxdomain();
    const meta = Object.entries(node.meta ?? {});
    const texts = meta.map(
      ([key, value]): Resource => ({ type: 'TXT', name: this.name, ttl, data: `${key}=${value}` }),
    );
    return this.type === Type.TXT ? this.reply.answer(texts) : this.forHosts([host], texts);
  }

  private forReverse(address: string): Reply {
    const names = this.consul.directory.servicesAt(address, this.context.filter);
    if (names.length === 0) return this.reply.nxdomain();
    const { datacenter } = this.consul;
    const nameOf = (service: string) => `${service}.service.${datacenter}.${consulZone}`;
    const targets = this.isRequested(Type.PTR) ? names.map(nameOf).filter(isHostName) : [];
    return this.reply.answer(targets.map((data) => ({ type: 'PTR', name: this.name, ttl, data })));
  }

  private forService(all: readonly ConsulEndpoint[], portName: string | undefined): Reply {
    const endpoints = omitWithheld(
      portName === undefined || this.type !== Type.SRV ? all : atPort(all, portName),
      ({ indexed, version = '' }) => indexed?.withholds(version) === true,
      ({ host }) => host !== undefined,
    );
    // A service without healthy instances is treated as nonexistent (NXDOMAIN).
    if (endpoints.length === 0) return this.reply.nxdomain();
    if (this.type === Type.SRV) return this.srv(endpoints);
    const hosts = new Map(endpoints.flatMap(({ host }) => (host ? [[host.text, host] as const] : [])));
    return this.forHosts([...hosts.values()]);
  }

  /** Answers with addresses of the requested family, or of both families if the query is neither A nor AAAA. */
  private forHosts(hosts: readonly Host[], extra: readonly Resource[] = []): Reply {
    const kinds = this.type === Type.A ? ['ipv4'] : this.type === Type.AAAA ? ['ipv6'] : ['ipv4', 'ipv6'];
    const addresses = hosts.filter(({ kind }) => kinds.includes(kind));
    if (addresses.length > 0) {
      const drawn = sample(addresses, this.maxRecords, this.context.random);
      const records = drawn.map((host) => addressRecord(this.name, host));
      return this.reply.answer(
        [...records, ...(this.type === Type.ANY ? extra : [])],
        [],
        addresses.length > this.maxRecords,
      );
    }
    const names = hosts.filter(({ kind }) => kind === 'name');
    const [alias] = sample(names, 1, this.context.random);
    if (!alias) return this.reply.empty();
    const record: Resource = { type: 'CNAME', name: this.name, ttl, data: alias.text };
    const target = this.type === Type.CNAME ? undefined : this.resolve(alias.text);
    return this.reply.answer([record, ...(target?.answers ?? [])], [], target?.isPartial);
  }

  /**
   * Looks up the addresses of another name in this zone: stub resolvers do not follow a CNAME themselves. Returns
   * undefined for a name outside the zone, a loop, or a chain that is too long.
   */
  private resolve(name: string): Pick<Reply, 'answers' | 'isPartial'> | undefined {
    const aliases = [...this.aliases, this.name.toLowerCase()];
    if (aliases.length > maxAliases || aliases.includes(name.toLowerCase())) return undefined;
    const parsed = parseConsulName(name, this.consul.datacenter);
    if (!parsed) return undefined;
    const type = this.type === Type.A || this.type === Type.AAAA ? this.type : Type.ANY;
    const reply = new ReplyBuilder(name, type, this.consul, this.context, this.maxRecords, aliases).build(parsed);
    return { ...reply, answers: reply.answers.filter((record) => ['A', 'AAAA', 'CNAME'].includes(record.type)) };
  }

  private srv(endpoints: readonly ConsulEndpoint[]): Reply {
    const answers = new Map<string, SrvRecord>();
    const additionals = new Map<string, readonly Resource[]>();
    let resolved = 0;
    for (const endpoint of sample(endpoints, this.maxRecords, this.context.random)) {
      const { host, port } = endpoint;
      if (!host || !isSrvPort(port)) continue;
      const weight = srvWeight(endpoint.weight);
      const target = this.targetOf(endpoint, host);
      const data = { priority, weight, port, target };
      answers.set(`${port} ${weight} ${target}`, { type: 'SRV', name: this.name, ttl, data });
      if (host.kind !== 'name') additionals.set(target, [addressRecord(target, host)]);
      else if (!additionals.has(target) && resolved++ < maxResolvedTargets)
        additionals.set(target, this.resolve(target)?.answers ?? []);
    }
    return this.reply.answer(
      [...answers.values()],
      [...additionals.values()].flat(),
      endpoints.length > this.maxRecords,
    );
  }

  private targetOf({ hasOwnAddress, node }: ConsulEndpoint, host: Host): string {
    const { datacenter } = this.consul;
    const nodeName = `${node}.node.${datacenter}.${consulZone}`;
    // Nodes can have names that DNS cannot represent. Such an instance is targeted by its address instead.
    if (!hasOwnAddress && node !== undefined && isHostName(nodeName)) return nodeName;
    return host.kind === 'name' ? host.text : `${hexOf({ ...host, kind: host.kind })}.addr.${datacenter}.${consulZone}`;
  }

  private isRequested(type: number): boolean {
    return this.type === type || this.type === Type.ANY;
  }

  private soa(): SoaRecord {
    const { serial } = this.context;
    const data = {
      mname: `ns.${consulZone}`,
      rname: `hostmaster.${consulZone}`,
      serial,
      seconds: [3_600, 600, 86_400, 0],
    } as const;
    return { type: 'SOA', name: consulZone, ttl, data };
  }
}

function addressRecord(name: string, { kind, text }: Host): AddressRecord {
  return { type: kind === 'ipv4' ? 'A' : 'AAAA', name, ttl, data: text };
}

/** Leaves out the instances that lack the port. */
function atPort(endpoints: readonly ConsulEndpoint[], lowercaseName: string): ConsulEndpoint[] {
  return endpoints.flatMap((endpoint) => {
    const named = endpoint.ports?.find(({ name }) => name.toLowerCase() === lowercaseName);
    return named ? [{ ...endpoint, port: named.port }] : [];
  });
}
