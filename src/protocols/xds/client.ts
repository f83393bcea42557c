/** Identifies the client of a stream from the `node` in its first request. */
import { hash } from 'node:crypto';
import { limits } from '../../base/limits.js';
import type { Node } from '../../wire/proto/gen/xds.js';

/** The clients that need different resources. `grpc` stands for every gRPC implementation except Java's. */
export type ClientKind = 'grpc' | 'java' | 'envoy';

export interface Client {
  readonly kind: ClientKind;
  /** The node ID, reduced to the characters of a subscriber name. It need not be unique. */
  readonly id: string;
  readonly zone: string;
  /** The namespace whose services a wildcard subscription covers. */
  readonly namespace: string;
  /** A stable point from 0 to 1, which selects the client's version in a traffic split under pick_first. */
  readonly point: number;
}

/** Leaves room for the prefix and suffix of a subscriber name. */
const maxIdLength = limits.subscriberLength - 16;

export function clientOf(node: Node | null, address: string, defaultNamespace: string): Client {
  const id = (node?.id ?? '').slice(0, maxIdLength).replace(/[^\w.:-]/g, '-') || 'unnamed';
  // Values that are too long stay too long to match anything, without being retained whole.
  return {
    kind: kindOf(node?.userAgentName ?? ''),
    id,
    zone: bounded(node?.locality?.zone ?? '', 2 * limits.labelLength + 1),
    namespace: bounded(node?.cluster || defaultNamespace, limits.nameLength + 1),
    point: hash('sha256', `${id} ${address}`, 'buffer').readUInt32BE() / 2 ** 32,
  };
}

/** Node metadata is the only place in a bootstrap file from which every gRPC client sends a token. */
export function tokenOf(node: Node | null): string | undefined {
  return node?.metadata?.fields.findLast(({ key }) => key === 'token')?.value?.stringValue.trim() || undefined;
}

/** Returns a copy of the start of a string. A plain slice would keep the whole string alive. */
export function bounded(text: string, length: number): string {
  return text.length <= length ? text : Buffer.from(text.slice(0, length)).toString();
}

function kindOf(userAgent: string): ClientKind {
  if (userAgent === 'envoy') return 'envoy';
  return userAgent.startsWith('gRPC Java') ? 'java' : 'grpc';
}
