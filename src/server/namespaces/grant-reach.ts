import { accessKeyNamespace } from '../../core/model/apollo-names.js';
import { allNames, type Grant, type NamedGrant } from '../../core/model/grant.js';

/** Says whether a grant names one of the namespaces. `lab*` does so and is wider, but `*` names no namespace. */
export function reachOf(namespaces: Iterable<string>, grant: Grant): 'only' | 'wider' | undefined {
  if ((grant.kind !== 'config' && grant.kind !== 'service') || grant.key === allNames.key) return undefined;
  for (const namespace of namespaces) {
    const roots = grant.kind === 'config' ? ['', `${accessKeyNamespace}/`] : [''];
    for (const root of roots) {
      if (grant.key.startsWith(`${root}${namespace}/`)) return 'only';
      if (grant.key.length > root.length && isPrefixOf(grant, root + namespace)) return 'wider';
    }
  }
  return undefined;
}

function isPrefixOf({ key, end }: NamedGrant, name: string): boolean {
  return end !== undefined && name.startsWith(key);
}
