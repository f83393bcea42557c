import type { Component } from '../../base/components.js';
import type { Alarms } from '../../replica/monitor/alarms.js';
import type { Replica } from '../../replica/types.js';

const checkEveryMs = 1_000;
/** It names no service, because anyone who can read the cluster status sees alarms. */
const message =
  'local instances get traffic despite an evacuation, because no instance of the other region is known to be healthy. ' +
  '"quorate status" names the services. Repair the sync, that region or the link to it, and the evacuation resumes, or end it with "quorate region return"';

/** Makes the leader raise an alarm while an evacuation does not keep the traffic away. */
export function evacuationAlarm(replica: Replica, alarms: Pick<Alarms, 'set'>): Component {
  const boundary = replica.faults.boundary('conditions');
  let since: number | undefined;
  const check = (): void => {
    const isRaised = replica.leadsSinceMs !== undefined && replica.machine.hasSuspendedEvacuation();
    since = isRaised ? (since ?? Date.now()) : undefined;
    alarms.set(
      'evacuation',
      since === undefined ? [] : [{ kind: 'evacuation', member: replica.memberId, since, message }],
    );
  };
  const run = () => boundary.round('evacuations', check);
  return { waitsUntilCurrent: true, periodic: { everyMs: checkEveryMs, run } };
}
