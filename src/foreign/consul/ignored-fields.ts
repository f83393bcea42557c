/** The fields and query parameters of Consul's API that are accepted but have no effect. */

import { isObject } from '../../base/json/json-object.js';
import { folded } from './json-body.js';
import { unusedCheckFields } from './unused-check-fields.js';

/**
 * Maps a field name to the reason it is ignored, or to the ignored fields nested in its value (an object or a list of
 * objects).
 */
interface Fields {
  readonly [name: string]: string | Fields;
}

const noMesh = 'there is no service mesh';
const noLocality = 'there is no locality-aware routing';
const tokenElsewhere = "only the request's own token is used";

const check: Fields = {
  OSService: 'operating system services cannot be checked',
  Shell: 'scripts run without a shell',
  OutputMaxSize: 'the size limit for check output is fixed',
  Token: tokenElsewhere,
};
const catalogCheck: Fields = { Definition: 'checks registered in the catalog are not run' };
const service: Fields = {
  Connect: { SidecarService: noMesh, Native: noMesh, Proxy: noMesh },
  SidecarService: noMesh,
  Proxy: noMesh,
  SocketPath: 'services are reached by address and port only',
  Locality: noLocality,
  Token: tokenElsewhere,
};
const node: Fields = { Locality: noLocality };

const fieldsByPath = new Map<string, Fields>([
  ['agent/service/register', { ...service, Check: check, Checks: check }],
  ['agent/check/register', check],
  ['catalog/register', { ...node, Service: service, Check: catalogCheck, Checks: catalogCheck }],
  ['txn', { Node: { Node: node }, Service: { Service: service }, Check: { Check: catalogCheck } }],
]);

export const ignoredParameters = new Map([
  ['near', 'results are not sorted by round-trip time'],
  ['cached', 'there is no agent cache'],
  ['segment', 'there are no network segments'],
  ['merge-central-config', noMesh],
]);

/** A recursion limit. Consul's own structures are less deeply nested than this. */
const maxDepth = 8;

/** @param path the endpoint, after /v1/ */
export function mayHaveIgnoredFields(path: string): boolean {
  return fieldsByPath.has(path);
}

interface IgnoredField {
  /** The path of the field, in Consul's spelling. */
  readonly field: string;
  readonly sentAs: string;
  readonly reason: string;
}

/** @param path the endpoint, after /v1/ */
export function ignoredFields(path: string, body: unknown): Iterable<IgnoredField> {
  return visit(body, fieldsByPath.get(path) ?? {}, '');
}

function* visit(value: unknown, fields: Fields, prefix: string): Generator<IgnoredField> {
  const names = new Map(Object.keys(fields).map((name) => [folded(name), name]));
  for (const object of Array.isArray(value) ? value : [value]) {
    if (!isObject(object)) continue;
    for (const name of fields === check ? unusedCheckFields(object) : [])
      yield { field: prefix + name, sentAs: name, reason: 'this check type does not use it' };
    for (const [key, given] of Object.entries(object)) {
      const name = names.get(folded(key));
      const rule = name && fields[name];
      if (!name || !rule || given === null) continue;
      if (typeof rule !== 'string') yield* visit(given, rule, `${prefix}${name}.`);
      // An empty SidecarService asks for a sidecar with default settings.
      else if (name === 'SidecarService' || !isZero(given)) yield { field: prefix + name, sentAs: key, reason: rule };
    }
  }
}

/** Go clients send zero values for the fields that they do not use. */
function isZero(value: unknown, depth = 0): boolean {
  if (typeof value !== 'object' || value === null) return !value;
  return depth < maxDepth && Object.values(value).every((each) => isZero(each, depth + 1));
}
