/**
 * The fields by which callers of other protocols select an instance. Each adapter stores them in its own record, which
 * also drives that protocol's checks and heartbeats. A copy of the instance must have only these fields, so it stores
 * them as `protocolFields`.
 */
import { limits } from '../../base/limits.js';
import type { Instance } from '../../wire/proto/gen/quorate.js';
import { sanitizeName } from './sanitize-name.js';
import { StoredFields } from './stored-fields.js';
import { checkAtMost, checkLabel, checkPort, invalidField } from './validate.js';
import { vipNames } from './vip-names.js';

export type ProtocolFields = NonNullable<Instance['protocolFields']>;

/** The parts of an instance's stored JSON that have such fields. */
export interface ProtocolRecords {
  readonly service: string;
  readonly agent?: unknown;
  readonly eureka?: unknown;
  readonly nacos?: unknown;
  readonly zookeeper?: unknown;
  readonly protocolFields?: unknown;
}

const protocols = ['consul', 'eureka', 'nacos', 'zookeeper'];

/** Returns null if the instance was registered through the native API, and is no copy of one that was not. */
export function protocolFieldsOf(json: ProtocolRecords): ProtocolFields | null {
  const { service, agent, eureka, nacos, zookeeper, protocolFields } = json;
  if ((agent ?? eureka ?? nacos ?? zookeeper ?? protocolFields) === undefined) return null;
  const { serviceName = '', ...fields } = readRecord(json);
  return {
    protocol: '',
    serviceName: serviceName !== service && sanitizeName(serviceName) === service ? serviceName : '',
    tags: [],
    taggedAddresses: [],
    cluster: '',
    hostName: '',
    vipAddress: '',
    secureVipAddress: '',
    authorizedVips: [],
    ...fields,
  };
}

function readRecord({ agent, eureka, nacos, zookeeper, protocolFields }: ProtocolRecords): Partial<ProtocolFields> {
  if (agent !== undefined) return fromConsul(new StoredFields(agent));
  if (eureka !== undefined) return fromEureka(new StoredFields(eureka));
  if (nacos !== undefined) {
    const record = new StoredFields(nacos);
    return { protocol: 'nacos', serviceName: record.text('service'), cluster: record.text('cluster') ?? '' };
  }
  if (zookeeper === undefined) return fromCopy(new StoredFields(protocolFields));
  // A path is stored as a key, with one character per byte.
  const path = Buffer.from(new StoredFields(zookeeper).text('path') ?? '', 'latin1').toString();
  return { protocol: 'zookeeper', serviceName: path.split('/').at(-2) };
}

function fromConsul(agent: StoredFields): Partial<ProtocolFields> {
  const tagged = agent.map('taggedAddresses', (entries, tag) => entries.object(tag)) ?? {};
  return {
    protocol: 'consul',
    serviceName: agent.text('name'),
    tags: [...(agent.texts('tags') ?? [])],
    taggedAddresses: Object.entries(tagged).map(([tag, entry]) => taggedAddressOf(tag, entry)),
  };
}

function fromEureka(record: StoredFields): Partial<ProtocolFields> {
  const details = record.object('details');
  const verbatim = details?.object('verbatim');
  const vipAddress = verbatim?.text('vipAddress') ?? '';
  const secureVipAddress = verbatim?.text('secureVipAddress') ?? '';
  // A Eureka peer may use every VIP address.
  const isPeer = record.raw('source') === 'peer';
  return {
    protocol: 'eureka',
    serviceName: details?.text('app')?.toLowerCase(),
    hostName: details?.text('hostName') ?? '',
    vipAddress,
    secureVipAddress,
    authorizedVips: isPeer ? vipNames([vipAddress, secureVipAddress]) : [...(details?.texts('authorizedVips') ?? [])],
  };
}

function fromCopy(copy: StoredFields): ProtocolFields {
  const text = (name: keyof ProtocolFields) => copy.text(name) ?? '';
  return {
    protocol: text('protocol'),
    serviceName: text('serviceName'),
    tags: [...(copy.texts('tags') ?? [])],
    taggedAddresses: (copy.objects('taggedAddresses') ?? []).map((each) => taggedAddressOf(each.text('tag'), each)),
    cluster: text('cluster'),
    hostName: text('hostName'),
    vipAddress: text('vipAddress'),
    secureVipAddress: text('secureVipAddress'),
    authorizedVips: [...(copy.texts('authorizedVips') ?? [])],
  };
}

function taggedAddressOf(tag = '', entry: StoredFields): ProtocolFields['taggedAddresses'][number] {
  return { tag, address: entry.text('address') ?? '', port: entry.integer('port', 0, 65_535) ?? 0 };
}

/** Returns the stored form, which omits empty fields as proto3 JSON does. */
export function protocolFieldsJson(fields: ProtocolFields): Partial<ProtocolFields> {
  return Object.fromEntries(Object.entries(fields).filter(([, value]) => value.length > 0));
}

/** @throws QuorateError INVALID_FIELD */
export function checkProtocolFields(fields: ProtocolFields, service: string): void {
  const path = 'instance.protocol_fields';
  const { protocol, serviceName, taggedAddresses, cluster, hostName, vipAddress, secureVipAddress } = fields;
  checkAtMost(path, Buffer.byteLength(JSON.stringify(fields)), 'bytes', limits.protocolFieldsBytes);
  if (!protocols.includes(protocol)) throw invalidField(`${path}.protocol`, `must be one of ${protocols.join(', ')}`);
  // Otherwise the instance would be listed under the name of a service that its owner may not register.
  if (serviceName !== '' && sanitizeName(serviceName) !== service)
    throw invalidField(`${path}.service_name`, `must be the name that ${service} was generated from`);
  for (const { port } of taggedAddresses) checkPort(port, `${path}.tagged_addresses.port`);
  checkLabel(cluster, `${path}.cluster`);
  if (cluster.includes(',')) throw invalidField(`${path}.cluster`, 'must not contain a comma');
  checkAtMost(`${path}.host_name`, hostName.length, 'characters', limits.labelLength);
  checkAtMost(`${path}.vip_address`, vipAddress.length, 'characters', limits.eurekaTextLength);
  checkAtMost(`${path}.secure_vip_address`, secureVipAddress.length, 'characters', limits.eurekaTextLength);
}

/** Returns the fields if the instance's original was registered through this protocol. */
export function fieldsFrom(protocol: string, { protocolFields }: Instance): ProtocolFields | undefined {
  return protocolFields?.protocol === protocol ? protocolFields : undefined;
}
