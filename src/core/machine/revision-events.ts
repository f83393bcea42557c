/** Derives the change log's entries and the webhooks' events from a revision's records, so that no command emits them. */

import { RESERVED_ROOT } from '../../base/ranges.js';
import type { ChangeLog } from './changes/change-log.js';
import type { Parts } from './parts.js';
import { replaySince } from './replay-levels.js';
import type { KeyChange } from './types.js';

/** Call this for every revision. One of raw keys costs only a prefix check. */
export function deriveEvents(
  { instances, webhooks, level }: Parts,
  log: ChangeLog,
  changes: readonly KeyChange[],
): void {
  const isLogged = level >= replaySince.changeLog;
  const hasWebhooks = webhooks.all.length > 0;
  if (hasWebhooks) webhooks.now();
  if (!changes.some(({ current }) => current.key.startsWith(RESERVED_ROOT))) return;
  if (!isLogged && !hasWebhooks) {
    instances.forget();
    return;
  }
  const services = instances.follow(changes);
  if (isLogged) log.onCommit(changes, services);
  if (hasWebhooks) webhooks.onCommit(changes, services);
}
