import type { NamespaceSettings, SchemaSummary } from '../../wire/http/config-rules.js';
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

/** Returns a namespace's schemas or, with `key`, those that apply to that document. */
export function useSchemas(namespace: string, key?: string): Live<SchemaSummary[]> {
  return useLive(
    async () => (await api('GET /schemas/{namespace}', { namespace, key, stale: true })).schemas,
    [namespace, key],
    (event) => changesNamespace(event, namespace),
  );
}
