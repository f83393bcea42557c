/** Finds the namespaces, admin partitions and peers that the body of a Consul API request names. */
import { isObject } from '../../base/json/json-object.js';
import { folded } from './json-body.js';

export type ScopeKind = 'Namespace' | 'Partition' | 'PeerName';

export interface Scope {
  readonly kind: ScopeKind;
  /** Where the request names it, in Consul's spelling. */
  readonly field: string;
  readonly value: unknown;
}

const kinds: readonly ScopeKind[] = ['Namespace', 'Partition', 'PeerName'];
const scopedParts = ['', 'Service', 'Check', 'Checks'];

/** The paths of the objects that can name a scope, by endpoint. */
const partsByEndpoint = new Map([
  ['agent/service/register', scopedParts],
  ['agent/check/register', ['']],
  ['catalog/register', scopedParts],
  ['catalog/deregister', ['']],
  ['session/create', ['']],
  ['txn', ['KV', 'Node.Node', 'Service.Service', 'Check.Check']],
]);

/** Most bodies name no scope, and are not worth parsing twice. */
const scopeField = /"(?:namespace|partition|peer_?name)"\s*:\s*"[^"]/i;

/**
 * Yields nothing for invalid JSON, which the endpoint rejects itself.
 * @param endpoint the path after /v1/
 */
export function* scopesInBody(endpoint: string, body: Buffer): Generator<Scope> {
  const parts = partsByEndpoint.get(endpoint) ?? [];
  const json = parts.length > 0 ? body.toString() : '';
  if (!scopeField.test(json)) return;
  const parsed = parse(json);
  for (const part of parts)
    for (const kind of kinds) {
      const field = part === '' ? kind : `${part}.${kind}`;
      for (const value of field.split('.').reduce(valuesAt, [parsed])) yield { kind, field, value };
    }
}

/** Returns the values of a field in these objects, or lists of objects. */
function valuesAt(parents: readonly unknown[], name: string): unknown[] {
  const wanted = folded(name);
  return parents
    .flat()
    .flatMap((parent) => (isObject(parent) ? Object.entries(parent) : []))
    .filter(([key]) => folded(key) === wanted)
    .map(([, value]) => value);
}

function parse(json: string): unknown {
  try {
    return JSON.parse(json);
  } catch {
    return undefined;
  }
}

/** Whether a txn has a KV operation. */
export function hasKvOperation(body: Buffer): boolean {
  return valuesAt([parse(body.toString())], 'KV').some(isObject);
}
