/** The services that a sync or an evacuation selects. The syntax is that of grants, so that one grant covers one pattern. */
import type { Key } from '../../base/ids.js';
import { type NamedGrant, namesBelow, type VerbOf } from './grant.js';
import { syncNamespace } from './registry-keys.js';
import { isName } from './validate.js';

export interface Pattern {
  readonly namespace: string;
  readonly name: string;
  readonly isPrefix: boolean;
}

/** Parses `prod/pay`, `prod/pay*` or `prod/*`. Returns undefined for anything else, and for the replicas' namespace. */
export function parsePattern(text: string): Pattern | undefined {
  const isPrefix = text.endsWith('*');
  const [namespace = '', name, ...more] = (isPrefix ? text.slice(0, -1) : text).split('/');
  if (!isName(namespace) || namespace === syncNamespace || name === undefined || more.length > 0) return undefined;
  return isName(name) || (isPrefix && name === '') ? { namespace, name, isPrefix } : undefined;
}

export function patternText({ namespace, name, isPrefix }: Pattern): string {
  return `${namespace}/${name}${isPrefix ? '*' : ''}`;
}

export interface ServiceSelection {
  readonly patterns: readonly Pattern[];
  readonly excluded?: readonly Pattern[] | undefined;
}

export function selects({ patterns, excluded = [] }: ServiceSelection, namespace: string, service: string): boolean {
  return matchesAny(patterns, namespace, service) && !matchesAny(excluded, namespace, service);
}

function matchesAny(patterns: readonly Pattern[], namespace: string, service: string): boolean {
  return patterns.some(
    (each) => each.namespace === namespace && (each.isPrefix ? service.startsWith(each.name) : service === each.name),
  );
}

/** Returns true if a pattern's text matches `{namespace}/{service}`, or all that another pattern matches. */
export function matchesText(pattern: string, other: string): boolean {
  return pattern.endsWith('*') ? other.startsWith(pattern.slice(0, -1)) : other === pattern;
}

export function overlaps(a: string, b: string): boolean {
  return matchesText(a, b) || matchesText(b, a);
}

export function namespacesOf(patterns: readonly Pattern[]): string[] {
  return [...new Set(patterns.map(({ namespace }) => namespace))];
}

export function grantFor(verb: VerbOf<'service'>, { namespace, name, isPrefix }: Pattern): NamedGrant {
  const path = `${namespace}/${name}`;
  return { kind: 'service', verb, ...(isPrefix ? namesBelow(path) : { key: path as Key }) };
}
