import { api } from '../data/api.js';
import { useLive } from '../data/use-live.js';

/** Returns the namespaces that have documents or services, or undefined until they have loaded. */
export function useNamespaces(): string[] | undefined {
  return useLive(async () => (await api('GET /namespaces', { stale: true })).namespaces.map(({ name }) => name), [])
    .data;
}
