/** The headers of the Standard Webhooks specification (https://www.standardwebhooks.com), with symmetric signatures. */
import { createHmac } from 'node:crypto';
import { signingKeyOf, type Webhook } from '../../core/model/webhook.js';

export interface Message {
  /** The same for every attempt. It contains no period, which separates the signed parts. */
  readonly id: string;
  readonly body: string;
}

/** @param nowMs the time of this attempt, which receivers compare with their clock to reject replays */
export function signatureHeaders(
  { secret, previous }: Pick<Webhook, 'secret' | 'previous'>,
  { id, body }: Message,
  nowMs: number,
): Record<string, string> {
  const timestamp = String(Math.floor(nowMs / 1_000));
  const secrets = previous && nowMs < previous.untilMs ? [secret, previous.secret] : [secret];
  const sign = (each: string) =>
    `v1,${createHmac('sha256', signingKeyOf(each)).update(`${id}.${timestamp}.${body}`).digest('base64')}`;
  return { 'webhook-id': id, 'webhook-timestamp': timestamp, 'webhook-signature': secrets.map(sign).join(' ') };
}
