/** Parses gRPC targets such as `quorate:///prod/compute?zone=a`. */
import type { experimental } from '@grpc/grpc-js';
import { balancingPolicyNames, isBalancingPolicyName, type PolicyName } from '../../base/registry/balancing-policy.js';

export const scheme = 'quorate';

export interface Target {
  /** The members' client addresses, from `quorate://host:port,host:port/service`. */
  readonly endpoints: string | undefined;
  /** True to connect to the members with TLS. */
  readonly tls: boolean;
  readonly namespace: string;
  readonly service: string;
  /** The caller's zone. */
  readonly zone: string | undefined;
  readonly policy: PolicyName | undefined;
  /** The named port to use, from the instance's `ports`. */
  readonly port: string | undefined;
  /** The request metadata key whose value consistent_hash hashes. */
  readonly hashKey: string | undefined;
  readonly slowStartMs: number | undefined;
  readonly loadFactor: number | undefined;
  /** Enables outlier detection, which temporarily ejects instances that fail nearly all calls. */
  readonly outliers: boolean;
  /** False to ignore the service's retry policy. */
  readonly retry: boolean;
}

const parameters: ReadonlySet<string> = new Set([
  'namespace',
  'zone',
  'policy',
  'port',
  'hash_key',
  'slow_start_ms',
  'load_factor',
  'outliers',
  'retry',
  'tls',
]);

/** @throws Error if the target is invalid */
export function parseTarget(uri: experimental.GrpcUri): Target {
  const [path = '', query = ''] = splitOnce(uri.path, '?');
  const values = new URLSearchParams(query);
  const invalid = (what: string) => new Error(`target '${scheme}:///${uri.path}': ${what}`);
  for (const name of values.keys()) {
    if (!parameters.has(name))
      throw invalid(`unknown parameter '${name}'; valid parameters are ${[...parameters].join(', ')}`);
    if (values.getAll(name).length > 1) throw invalid(`'${name}' is given twice`);
  }
  const text = (name: string) => values.get(name) || undefined;
  const number = (name: string, from: number, to: number) => {
    const value = text(name);
    if (value === undefined) return undefined;
    if (!(Number(value) >= from && Number(value) <= to)) throw invalid(`'${name}' must be ${from} to ${to}`);
    return Number(value);
  };
  const names = decodeURIComponent(path).split('/');
  const service = names.at(-1) ?? '';
  const namespace = names.length === 2 ? names[0] : text('namespace');
  if (names.length > 2 || !service) throw invalid('the path must name a service');
  if (!namespace) throw invalid(`the service's namespace is missing: use '${scheme}:///NAMESPACE/${service}'`);
  const policy = text('policy');
  if (policy !== undefined && !isBalancingPolicyName(policy))
    throw invalid(`policy must be one of ${balancingPolicyNames.join(', ')}`);
  const isOn = (name: string, fallback: 'on' | 'off') => {
    const value = text(name) ?? fallback;
    if (value !== 'on' && value !== 'off') throw invalid(`'${name}' must be on or off`);
    return value === 'on';
  };
  return {
    endpoints: uri.authority || undefined,
    tls: isOn('tls', 'off'),
    namespace,
    service,
    zone: text('zone'),
    policy,
    port: text('port'),
    hashKey: text('hash_key')?.toLowerCase(),
    slowStartMs: number('slow_start_ms', 0, 3_600_000),
    loadFactor: number('load_factor', 1, 100),
    outliers: isOn('outliers', 'on'),
    retry: isOn('retry', 'on'),
  };
}

function splitOnce(text: string, by: string): string[] {
  const at = text.indexOf(by);
  return at < 0 ? [text] : [text.slice(0, at), text.slice(at + by.length)];
}
