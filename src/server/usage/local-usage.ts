/** This member's part of the usage report, which it also sends to the others. */
import { ANONYMOUS } from '../../base/ids.js';
import type { UsageRow } from '../../base/usage.js';
import { textOfKey } from '../../core/machine/quotas/consumers.js';
import type { StateMachine } from '../../core/machine/state-machine.js';
import type { Meters } from './meters.js';
import type { PlaceMeter } from './place-meters.js';
import type { Rate } from './rate.js';

export function localUsage(meters: Meters, { auth }: StateMachine): UsageRow[] {
  const { places, users, recentSeconds } = meters;
  const perSecond = ({ recent }: Rate): number => recent / recentSeconds;
  const ofPlace = (scope: string, name: string, { watches, requests }: PlaceMeter): UsageRow => ({
    scope,
    name,
    amounts: { watches, requestsPerSecond: perSecond(requests) },
  });
  const ofUsers = [...users.values()].flatMap(({ user, watches, connections, requests, writes }) => {
    const name = user === ANONYMOUS ? '' : auth.holderOf(user)?.user.name;
    const amounts = {
      watches,
      connections,
      requestsPerSecond: perSecond(requests),
      writesPerSecond: perSecond(writes),
    };
    return name === undefined ? [] : { scope: user === ANONYMOUS ? 'anonymous' : 'user', name, amounts };
  });
  return [
    ...[...places.namespaces].map(([name, meter]) => ofPlace('namespace', textOfKey(name), meter)),
    ...[...places.segments].map(([name, meter]) => ofPlace('prefix', textOfKey(name), meter)),
    ofPlace('other', '', places.other),
    ...ofUsers,
  ].filter(({ amounts }) => Object.values(amounts).some(Boolean));
}
