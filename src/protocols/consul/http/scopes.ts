/**
 * Only services have namespaces, and there are no admin partitions or peers. A request that names such a scope is
 * rejected, because it would read or overwrite the data of everyone who names another.
 */
import { sanitizeName } from '../../../core/model/sanitize-name.js';
import { consulError } from '../../../foreign/consul/error.js';
import { hasKvOperation, type Scope, type ScopeKind, scopesInBody } from '../../../foreign/consul/scopes.js';
import type { ConsulRequest } from './request.js';

export interface UnsupportedScope {
  readonly field: string;
  readonly reason: string;
}

const parameters: readonly (readonly [kind: ScopeKind, parameter: string, header?: string])[] = [
  ['Namespace', 'ns', 'X-Consul-Namespace'],
  ['Partition', 'partition', 'X-Consul-Partition'],
  ['PeerName', 'peer'],
  ['PeerName', 'sameness-group'],
];

const noNamespaces = 'keys and sessions have no namespaces, so give each team a key prefix';

/** @throws QuorateError 400 */
export function checkScopes(request: ConsulRequest): void {
  if (request.settings.ignoreScopes) return;
  for (const { field, reason } of unsupportedScopes(request))
    throw consulError(
      400,
      `Unsupported scope in ${field}: ${reason}. Remove it, or set consul.ignoreScopes: true on the members to ignore it`,
    );
}

export function* unsupportedScopes(request: ConsulRequest): Generator<UnsupportedScope> {
  for (const [kind, parameter, header] of parameters) {
    const given = request.text(parameter);
    const value = given || (header && request.call.metadata.get(header.toLowerCase())[0]);
    const field = given ? `?${parameter}` : (header ?? '');
    const reason = problemOf(request, { kind, field, value }, false);
    if (reason !== undefined) yield { field, reason };
  }
  for (const scope of scopesInBody(request.path, request.body)) {
    const reason = problemOf(request, scope, true);
    if (reason !== undefined) yield { field: scope.field, reason };
  }
}

function problemOf(request: ConsulRequest, { kind, field, value }: Scope, isInBody: boolean): string | undefined {
  if (!value || value === 'default') return undefined;
  if (kind === 'Partition') return 'there are no admin partitions';
  if (kind === 'PeerName') return 'there is no cluster peering';
  const { path, body, settings } = request;
  if (path.startsWith('kv/') || path.startsWith('session/') || field.startsWith('KV.'))
    return value === settings.namespace ? undefined : noNamespaces;
  if (isInBody)
    return typeof value === 'string' && sanitizeName(value) === request.namespace
      ? undefined
      : "a service's namespace is specified with ?ns= or X-Consul-Namespace";
  if (value === '*') return 'a request cannot span all namespaces';
  return path === 'txn' && value !== settings.namespace && hasKvOperation(body) ? noNamespaces : undefined;
}
