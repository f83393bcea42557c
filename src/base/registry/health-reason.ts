import { formatDuration } from '../text/duration.js';

const held = 'self-preservation keeps it listed';

/**
 * Rewords an instance's `healthReason` for people. The state machine writes two reasons itself. They are replicated state
 * and part of the API, so their stored text cannot change.
 *
 * @param since when the health changed, for a view that does not show it elsewhere
 */
export function healthReasonText(stored: string, since = ''): string {
  const suffix = `${held}${since && ` (since ${since})`}`;
  const [, ttlMs] = /^its lease of (\d+) ms was not renewed, as those of most of its service$/.exec(stored) ?? [];
  if (ttlMs)
    return `no heartbeat within its ${formatDuration(Number(ttlMs))} TTL; many instances of the service expired together, so ${suffix}`;
  if (stored === 'its host was lost together with most hosts of its service')
    return `its host stopped responding; many hosts of the service were lost together, so ${suffix}`;
  return stored;
}
