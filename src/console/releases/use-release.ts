import type { Release } from '../../wire/http/releases.js';
import { api } from '../data/api.js';
import { changesNamespace } from '../data/in-progress.js';
import { type Live, useLive } from '../data/use-live.js';
import { isOpen } from './release-state.js';

export function useRelease(namespace: string, id: string, { withJudgements = false } = {}): Live<Release> {
  // The event stream does not report canary analysis results, so reload the release on each heartbeat.
  const isAnalyzed = () => withJudgements && live.data !== undefined && isOpen(live.data) && !live.data.byHand;
  const live: Live<Release> = useLive(
    () => api('GET /releases/{namespace}/{id}', { namespace, id, stale: true }),
    [namespace, id],
    (event) => changesNamespace(event, namespace) || (event.name === 'heartbeat' && isAnalyzed()),
  );
  return live;
}
