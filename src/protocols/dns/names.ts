/** What the names of the zone `quorate` mean. */
import { addressOf, hexOf } from './addresses.js';
import type { ServiceName, Split } from './directory.js';
import type { Host } from './endpoints.js';

export const zone = 'quorate';

export type Meaning =
  /** Not in the zone. */
  | { readonly kind: 'foreign' }
  | { readonly kind: 'zone' }
  /** A name that nothing is known of, but others end with it. */
  | { readonly kind: 'between' }
  | { readonly kind: 'nothing' }
  | { readonly kind: 'address'; readonly family: 4 | 6; readonly text: string }
  | { readonly kind: 'service'; readonly name: ServiceName }
  /** `_tcp` before a service. */
  | { readonly kind: 'protocol'; readonly name: ServiceName }
  | { readonly kind: 'port'; readonly port: string; readonly name: ServiceName };

const nothing: Meaning = { kind: 'nothing' };
const between: Meaning = { kind: 'between' };
const protocols = new Set(['_tcp', '_udp']);
/** The branch of names that tell where a namespace begins: its number of labels, then the places of capital letters. */
const splitBranch = /^([1-9]\d{0,2})(?:-(\d+(?:-\d+)*))?$/;

/** @param name without the dot at its end, in whatever case */
export function meaningOf(name: string): Meaning {
  const labels = name.toLowerCase().split('.');
  if (labels.pop() !== zone) return { kind: 'foreign' };
  const branch = labels.pop();
  if (branch === undefined) return { kind: 'zone' };
  if (branch === 'addr') return ofAddress(labels);
  if (branch === 'service') return ofService(labels);
  const [, namespaceLabels, capitals] = splitBranch.exec(branch) ?? [];
  return namespaceLabels === undefined
    ? nothing
    : ofService(labels, { namespaceLabels: Number(namespaceLabels), capitals });
}

function ofService(all: readonly string[], split?: Split): Meaning {
  if (all.length === 0) return between;
  const [first = '', second = ''] = all;
  // Names of services begin with a letter or digit.
  const before = !first.startsWith('_') ? 0 : protocols.has(second) ? 2 : 1;
  const labels = all.slice(before);
  const name = split ? { labels, split } : { labels };
  if (before === 0) return { kind: 'service', name };
  if (labels.length === 0) return nothing;
  if (before === 2) return { kind: 'port', port: first.slice(1), name };
  return protocols.has(first) ? { kind: 'protocol', name } : nothing;
}

/** The name of an IP address, for records that must not hold an address itself. Undefined: it is a name already. */
export function nameOfAddress({ kind, text }: Host): string | undefined {
  return kind === 'name' ? undefined : `${hexOf({ kind, text })}.addr.${zone}`;
}

function ofAddress(labels: readonly string[]): Meaning {
  if (labels.length === 0) return between;
  const [hex = '', ...more] = labels;
  if (more.length > 0 || !/^(?:[0-9a-f]{8}|[0-9a-f]{32})$/.test(hex)) return nothing;
  return { kind: 'address', family: hex.length === 8 ? 4 : 6, text: addressOf(hex) };
}
