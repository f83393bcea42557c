/** The command with which the leader reports the outcome of a delivery, or a change in the members' alarms. */
import { MEMBER } from '../../../base/ids.js';
import { need } from '../../model/grant.js';
import { message } from '../../model/messages/message.js';
import type { Webhook } from '../../model/webhook.js';
import type { AlarmData } from '../../model/webhook-event.js';
import { failure, levelTooLow } from '../failure.js';
import { scopes } from '../gate.js';
import type { Parts } from '../parts.js';
import { replaySince } from '../replay-levels.js';
import { asJson, type CommandType, hasNoEntry } from './command-type.js';

/** The webhook as it was when the attempt started. */
type Attempted = Pick<Webhook, 'id' | 'version'>;

export type WebhookReport =
  | (Attempted & { readonly report: 'delivered'; readonly sequence: number })
  | (Attempted & { readonly report: 'failed'; readonly error: string; readonly isGone: boolean })
  | { readonly report: 'alarms'; readonly raised: readonly AlarmData[]; readonly cleared: readonly string[] };

/** Stored in the log as JSON, so the field names are part of the log format. */
export type WebhookReportCommand = WebhookReport & { readonly kind: 'webhookReport' };

export const webhookReport: CommandType<'webhookReport', WebhookReportCommand> = {
  ...asJson,
  missingPermission: () => need.admin,
  scope: scopes.noNamespace,
  timeline: { omits: ['housekeeping'] },
  undo: hasNoEntry,
  apply(parts, command) {
    if (parts.level < replaySince.webhooks) return levelTooLow('webhooks need feature level 14');
    if (parts.principal !== MEMBER) return failure('PERMISSION_DENIED', message('webhookReportDenied'));
    if (command.report === 'alarms') parts.webhooks.reportAlarms(command.raised, command.cleared);
    else recordAttempt(parts, command);
    return { kind: 'ok' };
  },
  // Deliveries must continue when memory or a disk is full, not least to report that alarm.
  growth: () => 'none',
};

function recordAttempt({ webhooks, wallMs }: Parts, attempt: Extract<WebhookReport, Attempted>): void {
  const webhook = webhooks.all.find(({ id }) => id === attempt.id);
  if (!webhook) return;
  const { head, progress } = webhooks.backlogOf(webhook);
  if (attempt.report === 'delivered') {
    // The event may have been dropped while it was in flight, or confirmed by another leader.
    const count = head?.sequence === attempt.sequence ? 1 : 0;
    webhooks.backlogs.remove(webhook.id, count, 'delivered', { failure: undefined, deliveredAtMs: wallMs });
  } else if (head && attempt.version === webhook.version) {
    const { error, isGone } = attempt;
    const { sinceMs = wallMs, attempts = 0 } = progress.failure ?? {};
    webhooks.backlogs.update(webhook.id, {
      failedAttempts: progress.failedAttempts + 1,
      failure: { sinceMs, attempts: attempts + 1, error, isGone },
    });
    if (isGone) webhooks.set({ ...webhook, paused: true });
  }
}
