/** Parses Consul DNS names (https://developer.hashicorp.com/consul/docs/services/discovery/dns-static-lookups). */
import { addressOf } from '../../../foreign/dns/addresses.js';

export const consulZone = 'consul';

export type ConsulName =
  | { readonly kind: 'zone' | 'nothing' }
  | {
      readonly kind: 'service';
      readonly service: string;
      readonly tag: string | undefined;
      readonly port: string | undefined;
    }
  | { readonly kind: 'node'; readonly node: string }
  | { readonly kind: 'address'; readonly family: 4 | 6; readonly text: string }
  /** A reverse (PTR) lookup of an address. */
  | { readonly kind: 'reverse'; readonly address: string };

const nothing: ConsulName = { kind: 'nothing' };
const branches = ['service', 'node', 'addr'];

/**
 * Returns undefined if the name is neither in the Consul zone nor a reverse lookup.
 * @param name the queried name, without the trailing dot
 */
export function parseConsulName(name: string, datacenter: string): ConsulName | undefined {
  const labels = name.toLowerCase().split('.');
  const reverse = addressIn(labels);
  if (reverse !== undefined) return { kind: 'reverse', address: reverse };
  if (labels.pop() !== consulZone) return undefined;
  if (labels.length === 0) return { kind: 'zone' };
  const { dc = datacenter, port } = popQualifiers(labels);
  if (dc !== datacenter) return nothing;
  if (!branches.includes(labels.at(-1) ?? '') && branches.includes(labels.at(-2) ?? '')) {
    if (labels.pop() !== datacenter) return nothing;
  }
  const isRfc2782 = labels.length === 2 && labels.every((label) => label.startsWith('_'));
  const branch = isRfc2782 ? 'service' : labels.pop();
  if (labels.length === 0) return nothing;
  if (branch === 'service') return serviceIn(labels, port);
  if (branch === 'node') return { kind: 'node', node: labels.join('.') };
  const [hex = ''] = labels;
  if (branch !== 'addr' || labels.length > 1 || !/^(?:[0-9a-f]{8}|[0-9a-f]{32})$/.test(hex)) return nothing;
  return { kind: 'address', family: hex.length === 8 ? 4 : 6, text: addressOf(hex) };
}

/** Removes `NAME.dc` and `NAME.port`, which may follow the branch in either order. */
function popQualifiers(labels: string[]): { dc?: string; port?: string } {
  const found: { dc?: string; port?: string } = {};
  while (labels.length > 3) {
    const [name = '', kind] = labels.slice(-2);
    if (kind !== 'dc' && kind !== 'port') break;
    found[kind] = name;
    labels.length -= 2;
  }
  return found;
}

function serviceIn(labels: readonly string[], port: string | undefined): ConsulName {
  const [first = '', second = ''] = labels;
  // In the RFC 2782 form, any protocol label other than `_tcp` is a tag, including `_udp`.
  if (labels.length === 2 && first.startsWith('_') && second.startsWith('_'))
    return { kind: 'service', service: first.slice(1), tag: second === '_tcp' ? undefined : second.slice(1), port };
  const tag = labels.slice(0, -1).join('.');
  return { kind: 'service', service: labels.at(-1) ?? '', tag: tag === '' ? undefined : tag, port };
}

/** Extracts the address from a reverse lookup name such as 5.0.0.10.in-addr.arpa. */
function addressIn(labels: readonly string[]): string | undefined {
  const [family, arpa] = labels.slice(-2);
  const parts = labels.slice(0, -2).reverse();
  if (arpa !== 'arpa') return undefined;
  if (family === 'in-addr' && parts.length === 4 && parts.every((part) => /^\d{1,3}$/.test(part)))
    return parts.join('.');
  if (family === 'ip6' && parts.length === 32 && parts.every((part) => /^[0-9a-f]$/.test(part)))
    return addressOf(parts.join(''));
  return undefined;
}
