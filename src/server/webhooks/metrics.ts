/** The counts are replicated state, so every member reports the same, and they survive restarts. */

import type { WebhooksView } from '../../core/machine/views.js';
import type { BacklogView } from '../../core/machine/webhooks/backlogs.js';
import { type MetricsPage, seconds } from '../../net/http/metrics-page.js';

export function addWebhookMetrics(page: MetricsPage, webhooks: WebhooksView): void {
  const samples = (read: (backlog: BacklogView) => number) =>
    webhooks.all.map((webhook) => [{ webhook: webhook.name }, read(webhooks.backlogOf(webhook))] as const);
  page.gauges(
    'quorate_webhook_backlog_events',
    'Number of events that wait for delivery to a webhook.',
    samples(({ length }) => length),
  );
  page.gauges(
    'quorate_webhook_backlog_age_seconds',
    'Age in seconds of the oldest event that waits for delivery to a webhook, or 0 if there is none.',
    samples(({ head }) => (head ? seconds(Math.max(0, Date.now() - head.atMs)) : 0)),
  );
  page.counter(
    'quorate_webhook_delivered_events_total',
    'Total number of events that the receiver of a webhook has accepted.',
    samples(({ progress }) => progress.delivered),
  );
  page.counter(
    'quorate_webhook_dropped_events_total',
    'Total number of events that were dropped from a full backlog or skipped by an administrator.',
    samples(({ progress }) => progress.dropped),
  );
  page.counter(
    'quorate_webhook_failed_attempts_total',
    'Total number of failed delivery attempts.',
    samples(({ progress }) => progress.failedAttempts),
  );
}
