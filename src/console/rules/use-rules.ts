import { closestMatch } from '../../base/documents/key-pattern.js';
import type { NamespaceSettings, SchemaSummary } from '../../wire/http/config-rules.js';
import type { ReleasePolicy } from '../../wire/http/releases.js';
import { api } from '../data/api.js';
import { changesNamespace } from '../data/in-progress.js';
import { type Live, useLive } from '../data/use-live.js';

export function useSettings(namespace: string): Live<NamespaceSettings> {
  return useLive(
    () => api('GET /namespaces/{namespace}/settings', { namespace, stale: true }),
    [namespace],
    (event) => changesNamespace(event, namespace),
  );
}

/** Returns true if the namespace is known to reject syntax errors. It sends no request without a namespace. */
export function useChecksSyntax(namespace: string | undefined): boolean {
  const { data } = useLive(
    async () => (namespace ? api('GET /namespaces/{namespace}/settings', { namespace, stale: true }) : undefined),
    [namespace],
    (event) => namespace !== undefined && changesNamespace(event, namespace),
  );
  return data?.checkForm === true;
}

/** Returns a namespace's schemas or, with `key`, those that apply to that document. */
export function useSchemas(namespace: string, key?: string): Live<SchemaSummary[]> {
  return useLive(
    async () => (await api('GET /schemas/{namespace}', { namespace, key, stale: true })).schemas,
    [namespace, key],
    (event) => changesNamespace(event, namespace),
  );
}

export function usePolicies(namespace: string): Live<ReleasePolicy[]> {
  return useLive(
    async () => (await api('GET /policies/{namespace}', { namespace, stale: true })).policies,
    [namespace],
    (event) => changesNamespace(event, namespace),
  );
}

/** Returns the release policies that apply to these documents. */
export function usePoliciesOf(namespace: string, keys: readonly string[]): ReleasePolicy[] {
  const all = usePolicies(namespace).data ?? [];
  return keys.flatMap((key) => closestMatch(all, key) ?? []);
}
