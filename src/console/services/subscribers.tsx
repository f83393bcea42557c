import type { ServiceName } from '../../wire/http/services.js';
import type { Subscriber, Subscribers } from '../../wire/http/subscribers.js';
import { api } from '../data/api.js';
import { changesService, nameOf } from '../data/services.js';
import { type Live, useLive } from '../data/use-live.js';
import { number } from '../text/words.js';
import { quorate } from '../ui/command.js';
import { Empty } from '../ui/empty.js';
import { State } from '../ui/state.js';
import { SubscriberTable } from '../ui/subscriber-table.js';

export function useSubscribers(name: ServiceName): Live<Subscribers> {
  return useLive(
    () => api('GET /subscribers/services/{namespace}/{service}', name),
    [nameOf(name)],
    (event) => (event.name === 'subscribers' && event.data.services) || changesService(event, name),
    { backsOff: true },
  );
}

/** Counts consumers as a drain does: once for each name. Anonymous ones send no acknowledgments. */
export function consumersOf(listed: Subscribers | undefined): { total: number; anonymous: number } {
  const names = listed?.subscribers.map(({ name }) => name) ?? [];
  const named = names.filter(Boolean);
  return { total: (listed?.total ?? 0) - named.length + new Set(named).size, anonymous: names.length - named.length };
}

/** Lists a service's subscribers and whether each has the latest instance list. */
export function SubscribersTab({ name, of }: { name: ServiceName; of: Live<Subscribers> }) {
  return (
    <>
      <p class="lead">
        Consumers that watch this service. A drain waits for every named consumer to acknowledge it. Those that poll,
        for example through DNS, are not listed.
      </p>
      <SubscriberTable
        of={of}
        has={listOf}
        empty={
          <Empty command={quorate('service', 'watch', nameOf(name))}>No consumers are watching this service.</Empty>
        }
      />
    </>
  );
}

function listOf({ current, revision, refusal }: Subscriber) {
  if (refusal) return <State tone="bad">rejected an update: {refusal}</State>;
  if (current) return <State tone="ok">the latest list</State>;
  return (
    <State tone="warn">
      {revision === 0 ? 'no list acknowledged yet' : `an older list (revision ${number(revision)})`}
    </State>
  );
}
