import { useEffect } from 'preact/hooks';
import type { ServiceTrend } from '../../wire/http/change-log.js';
import type { ServiceName } from '../../wire/http/services.js';
import { api } from '../data/api.js';
import { now } from '../data/live.js';
import { changesService, nameOf } from '../data/services.js';
import { type Live, useLive } from '../data/use-live.js';
import { useSlowPoll } from '../data/use-slow-poll.js';

export type Trend = ServiceTrend & { readonly periodMs: number };

/** Reads a service's usable instances over time, with its changes. The data stays while another period loads. */
export function useTrend({ namespace, service }: ServiceName, periodMs: number): Live<Trend> {
  const name = { namespace, service };
  const isDue = useSlowPoll();
  const live = useLive(
    async () => {
      const sinceMs = Math.max(0, now.value - periodMs);
      return {
        ...(await api('GET /services/{namespace}/{service}/trend', { ...name, sinceMs, stale: true })),
        periodMs,
      };
    },
    [nameOf(name)],
    (event) =>
      isDue(event) || changesService(event, name) || (event.name === 'changes' && event.data.documents.length > 0),
    { backsOff: true },
  );
  const readMs = live.data?.periodMs ?? periodMs;
  useEffect(() => {
    if (readMs !== periodMs) live.reload();
  }, [readMs, periodMs]);
  return live;
}
