/** Formats the result of a drain. */

import type { Drained } from '../client/index.js';
import { counted } from './table.js';

/** Returns, for example, `3 of 4 consumers acknowledged the drain`. */
export function drainedText({ subscribers, acknowledged }: Drained): string {
  if (subscribers === 0) return 'no consumers are watching the service';
  if (acknowledged < subscribers)
    return `${acknowledged} of ${counted(subscribers, 'consumer')} acknowledged the drain`;
  return subscribers === 1
    ? 'the only consumer acknowledged the drain'
    : `all ${subscribers} consumers acknowledged the drain`;
}

/** Describes the consumers that may still send requests to the instance. Returns an empty string if there are none. */
export function pendingText({ subscribers, acknowledged, missing, silentMembers }: Drained): string {
  const left = subscribers - acknowledged;
  const more = left > missing.length && missing.length > 0 ? ` and ${left - missing.length} more` : '';
  return [
    ...(left > 0
      ? [`no acknowledgment from ${missing.length > 0 ? missing.join(', ') + more : counted(left, 'consumer')}`]
      : []),
    ...(silentMembers.length > 0
      ? [`no information about the consumers connected to ${silentMembers.join(', ')}`]
      : []),
  ].join('; ');
}
