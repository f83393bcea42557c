/** Presents an instance in the format of Curator's service discovery. The data is built for each read, never stored. */

import type { Key } from '../../../../base/ids.js';
import { isObject, type JsonObject } from '../../../../base/json/json-object.js';
import { withoutBrackets } from '../../../../base/settings/address.js';
import type { BasePath, PayloadFormat } from '../../../../base/settings/base-paths.js';
import { sha256 } from '../../../model/digest.js';
import { replaySince } from '../../replay-levels.js';
import { serviceAndIdOf } from './paths.js';

/** Spring builds a java.net.URI from each address, and one that is invalid would fail the whole list. */
const uriHost = /^[\w.:-]+$/;

/** A client fails on any payload class but its own. All of them accept a null payload, except Dubbo. */
const payloadClasses: Readonly<Record<PayloadFormat, string | undefined>> = {
  curator: undefined,
  spring: 'org.springframework.cloud.zookeeper.discovery.ZookeeperInstance',
  dubbo: 'org.apache.dubbo.registry.zookeeper.ZookeeperInstance',
};

export function hasUriHost({ address }: JsonObject, level: number): boolean {
  if (typeof address !== 'string') return false;
  return uriHost.test(
    level >= replaySince.bracketedAddresses && address.includes(':') ? withoutBrackets(address) : address,
  );
}

/** Dubbo's consumers ignore an instance without a metadata revision, so only one that has it needs their class. */
export function payloadFormatOf({ format }: BasePath, { metadata }: JsonObject): PayloadFormat {
  if (format !== 'auto') return format;
  return isObject(metadata) && 'dubbo.metadata.revision' in metadata ? 'dubbo' : 'spring';
}

/** Returns a hash of the fields that the data shows, so that other changes trigger no watch. It is replicated state. */
export function digestOf({ address, port, ports, zone, version, metadata, registeredAtMs }: JsonObject): string {
  return sha256(JSON.stringify([address, port, ports, zone, version, metadata, registeredAtMs])).slice(0, 16);
}

/** The data of a derived znode, in the format of Curator's service discovery. */
export interface CuratorInstance {
  readonly name: string;
  readonly id: string;
  readonly address: string;
  readonly port: number;
  readonly sslPort: number | null;
  readonly payload: {
    readonly '@class': string;
    readonly id: string;
    readonly name: string;
    readonly metadata: JsonObject;
  } | null;
  readonly registrationTimeUTC: number;
  readonly serviceType: 'DYNAMIC';
  readonly uriSpec: { readonly parts: readonly { readonly value: string; readonly variable: boolean }[] };
}

export function derivedData(path: Key, format: PayloadFormat, instance: JsonObject): Uint8Array {
  const { service: name, id } = serviceAndIdOf(path);
  const address = withoutBrackets(String(instance.address));
  const port = integerOf(instance.port) ?? 0;
  const metadata = metadataOf(instance);
  const securePort = isObject(instance.ports) ? integerOf(instance.ports.secure) : undefined;
  // Spring Cloud Consul marks an HTTPS endpoint in the metadata.
  const sslPort = securePort ?? (metadata.secure === 'true' ? port : null);
  const payloadClass = payloadClasses[format];
  return Buffer.from(
    JSON.stringify({
      name,
      id,
      address,
      port,
      sslPort,
      payload: payloadClass ? { '@class': payloadClass, id, name, metadata } : null,
      registrationTimeUTC: integerOf(Number(instance.registeredAtMs)) ?? 0,
      serviceType: 'DYNAMIC',
      uriSpec: uriSpecOf(address, sslPort !== null),
    } satisfies CuratorInstance),
  );
}

/** Spring's load balancer looks for the zone in the metadata. */
function metadataOf({ zone, version, metadata }: JsonObject): JsonObject {
  const entries = Object.entries({ zone, version, ...(isObject(metadata) && metadata) });
  return Object.fromEntries(entries.filter(([, value]) => typeof value === 'string'));
}

function uriSpecOf(address: string, isSecure: boolean): CuratorInstance['uriSpec'] {
  const [open, close] = address.includes(':') ? ['://[', ']:'] : ['://', ':'];
  const parts = ['scheme', open, 'address', close, isSecure ? 'ssl-port' : 'port'];
  return { parts: parts.map((value, at) => ({ value, variable: at % 2 === 0 })) };
}

function integerOf(value: unknown): number | undefined {
  return typeof value === 'number' && Number.isSafeInteger(value) ? value : undefined;
}
