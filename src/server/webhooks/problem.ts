/** Decides whether a webhook needs an operator. It uses only replicated state, so all members agree. */
import type { BacklogView } from '../../core/machine/webhooks/backlogs.js';
import type { Webhook } from '../../core/model/webhook.js';

/** One or two failures are routine, such as a rate limit or a receiver's restart. */
const toleratedFailures = 2;
const toleratedDelayMs = 60_000;
/** How long dropped events are reported, unless an administrator changes the webhook. */
const overflowNoticeMs = 3_600_000;

export interface Problem {
  readonly state: 'failing' | 'dropping' | 'slow';
  readonly sinceMs: number;
  /** Continues "webhook NAME". It has no counts, because an alarm is logged again whenever its message changes. */
  readonly text: string;
}

export function problemOf({ paused }: Webhook, { progress, head }: BacklogView, nowMs: number): Problem | undefined {
  const { failure, overflowedAtMs } = progress;
  const hasOverflowed = overflowedAtMs !== undefined && nowMs - overflowedAtMs < overflowNoticeMs;
  if (failure && (failure.isGone || failure.attempts > toleratedFailures || hasOverflowed)) {
    const text = `${failure.isGone ? 'was paused' : 'is failing'}${hasOverflowed ? ' and has dropped events' : ''}`;
    return { state: 'failing', sinceMs: failure.sinceMs, text: `${text}: ${failure.error}` };
  }
  if (hasOverflowed)
    return { state: 'dropping', sinceMs: overflowedAtMs, text: 'has dropped events because its backlog was full' };
  if (paused || !head || nowMs - head.atMs < toleratedDelayMs) return undefined;
  return { state: 'slow', sinceMs: head.atMs + toleratedDelayMs, text: 'is more than a minute behind' };
}
