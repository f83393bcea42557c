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

/** Who calls it, and who has the newest list? */
export function SubscribersTab({ name, of }: { name: ServiceName; of: Live<Subscribers> }) {
  return (
    <>
      <p class="lead">
        Programs that follow the instances. A drain waits until each that has a name has confirmed. Those that only ask
        now and then, as by DNS, are not known.
      </p>
      <SubscriberTable
        of={of}
        has={listOf}
        empty={<Empty command={quorate('service', 'watch', nameOf(name))}>No program follows this service.</Empty>}
      />
    </>
  );
}

function listOf({ current, revision }: Subscriber) {
  if (current) return <State tone="ok">the newest list</State>;
  return (
    <State tone="warn">
      {revision === 0 ? 'no list confirmed yet' : `an older list, of revision ${number(revision)}`}
    </State>
  );
}
