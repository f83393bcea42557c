import { limits } from '../../base/limits.js';
import type { WebhookReport } from '../../core/machine/commands/webhook-report.js';
import type { Replica } from '../../replica/types.js';
import { submitAsMember } from '../../replica/writes/submit.js';

/** Replicates a report. Resolves with false if it was rejected or its outcome is unknown. */
export async function submitReport(
  replica: Pick<Replica, 'submit'>,
  report: WebhookReport,
  now: number,
): Promise<boolean> {
  const deadlineMs = now + limits.defaultDeadlineMs;
  const { error } = await submitAsMember(replica, { kind: 'webhookReport', ...report }, { deadlineMs });
  return !error;
}
