/** Sends one signed request to a webhook's receiver. */
import type { IncomingMessage } from 'node:http';
import { limits } from '../../base/limits.js';
import { packageVersion } from '../../base/package.js';
import type { Webhook } from '../../core/model/webhook.js';
import { type HttpRequest, requestOfUrl } from '../../probes/http-request.js';
import { TargetPolicy, type TargetRules } from '../../probes/target-policy.js';
import { causeOf, closedEarly, DeliveryError, extraCaAdvice, type Peer } from '../outbound/delivery-error.js';
import type { Environment } from '../outbound/proxy-settings.js';
import { Transport } from '../outbound/transport.js';
import { botOf, rejectionBy } from './bots.js';
import { retryAfterMs } from './retry-after.js';
import { type Message, signatureHeaders, withBotSignature } from './signature.js';

export interface Attempt {
  /** The HTTP status, or 0 without a response. */
  readonly status: number;
  /**
   * Empty if the receiver accepted the message. It appears in alarms and logs, so it contains nothing from the URL and
   * no text from the receiver.
   */
  readonly error: string;
  readonly retryAfterMs?: number | undefined;
}

const receiver: Peer = {
  name: 'receiver',
  section: 'webhooks',
  caAdvice: extraCaAdvice,
  denialNote: 'a link-local or cloud metadata address must be named in webhooks.allow',
};

export class WebhookSender {
  private readonly policy: TargetPolicy;
  private readonly open = new Set<AbortController>();

  /** @param environment has the proxy variables */
  constructor(
    targets: TargetRules = {},
    private readonly environment: Environment = {},
  ) {
    this.policy = new TargetPolicy(targets);
  }

  /** Connections are not reused, and redirects are not followed. Never rejects. */
  async send(webhook: Webhook, message: Message, timeoutMs: number = limits.webhookTimeoutMs): Promise<Attempt> {
    const connection = new AbortController();
    const timeout = () => new DeliveryError(`no response within ${Math.round(timeoutMs / 100) / 10} s`);
    const timer = setTimeout(() => connection.abort(timeout()), timeoutMs);
    const close = (): void => {
      clearTimeout(timer);
      this.open.delete(connection);
      connection.abort();
    };
    this.open.add(connection);
    try {
      // No namespace has a space in its name, so webhooks get their own share of the host name lookups.
      const transport = new Transport(receiver, this.policy, ['all webhooks', webhook.name], connection.signal);
      const response = await transport.send(requestOf(webhook, message), this.environment);
      return await attemptOf(webhook, response, readBody(response).finally(close));
    } catch (error) {
      close();
      return { status: 0, error: causeOf(error, receiver) };
    }
  }

  /** Fails the requests in flight. */
  abort(): void {
    for (const connection of this.open) connection.abort(new DeliveryError(closedEarly));
  }
}

function requestOf(webhook: Webhook, message: Message): HttpRequest {
  const nowMs = Date.now();
  const { url, body } = withBotSignature(webhook, message.body, nowMs);
  const headers = {
    'Content-Type': 'application/json; charset=utf-8',
    'User-Agent': `quorate/${packageVersion()}`,
    ...signatureHeaders(webhook, { ...message, body }, nowMs),
  };
  const listed = Object.fromEntries(Object.entries(headers).map(([name, value]) => [name, [value]]));
  return { ...requestOfUrl(url, listed), method: 'POST', body };
}

async function attemptOf(webhook: Webhook, response: IncomingMessage, body: Promise<Buffer>): Promise<Attempt> {
  const { statusCode: status = 0, headers } = response;
  const isSuccess = status >= 200 && status <= 299;
  const bot = botOf(webhook);
  if (bot && isSuccess) return { status, error: rejectionBy(bot, webhook.format, await body) };
  // The body is not needed, but the receiver gets a moment to finish sending it.
  const timer = setTimeout(() => response.destroy(), limits.webhookDrainMs);
  void body.then(() => clearTimeout(timer));
  if (isSuccess) return { status, error: '' };
  const note = status >= 300 && status <= 399 ? ', and redirects are not followed' : '';
  return { status, error: `the receiver returned HTTP ${status}${note}`, retryAfterMs: retryAfterMs(webhook, headers) };
}

/** Returns what arrives until the response ends, fails or exceeds the limit. */
function readBody(response: IncomingMessage): Promise<Buffer> {
  const chunks: Buffer[] = [];
  let bytes = 0;
  response.on('data', (chunk: Buffer) => {
    bytes += chunk.length;
    if (bytes > limits.webhookResponseBytes) response.destroy();
    else chunks.push(chunk);
  });
  return new Promise((resolve) => response.on('close', () => resolve(Buffer.concat(chunks))));
}
