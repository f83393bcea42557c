import { useRef } from 'preact/hooks';
import type { ReleaseCandidates } from '../../wire/http/releases.js';
import { api } from '../data/api.js';
import { useDebounced } from '../data/use-debounced.js';
import { type Live, useLive } from '../data/use-live.js';

/** Returns the consumers that a release of the documents could select. The last list stays while a search loads. */
export function useCandidates(namespace: string, keys: readonly string[], search: string): Live<ReleaseCandidates> {
  const q = useDebounced(search);
  const live = useLive(
    () => api('POST /releases/{namespace}/candidates', { namespace, keys, q }),
    [JSON.stringify([namespace, keys, q])],
    (event) => event.name === 'subscribers' && event.data.documents,
    { backsOff: true },
  );
  const last = useRef(live.data);
  if (live.data || live.error) last.current = live.data;
  return { ...live, data: last.current };
}
