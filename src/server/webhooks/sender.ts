/** Sends one signed request to a webhook's receiver. */
import { type ClientRequest, type IncomingMessage, request } from 'node:http';
import { lookupBusy } from '../../base/host-lookup.js';
import { limits } from '../../base/limits.js';
import { packageVersion } from '../../base/package.js';
import type { Webhook } from '../../core/model/webhook.js';
import { Dialer, targetDenied } from '../registry/checks/dialer.js';
import { requestOfUrl, wireHeaders } from '../registry/checks/http-request.js';
import { TargetPolicy, type TargetRules } from '../registry/checks/target-policy.js';
import { type Message, signatureHeaders } from './signature.js';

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

const causes: Readonly<Record<string, string>> = {
  ECONNREFUSED: 'the connection was refused',
  ECONNRESET: 'the connection was closed without a response',
  ENOTFOUND: 'the host name was not found',
  EAI_AGAIN: 'the host name could not be resolved',
  [lookupBusy]: 'the host name could not be resolved in time',
  [targetDenied]: 'the "webhooks" settings do not allow this address or port',
};

export class WebhookSender {
  private readonly policy: TargetPolicy;
  private readonly open = new Set<ClientRequest>();

  constructor(targets: TargetRules = {}) {
    this.policy = new TargetPolicy(targets);
  }

  /** Connections are not reused, no proxy is used, and redirects are not followed. */
  send(webhook: Webhook, message: Message, timeoutMs: number = limits.webhookTimeoutMs): Promise<Attempt> {
    return new Promise((resolve) => {
      const sent = this.request(webhook, message);
      const fail = (error: string): void => resolve({ status: 0, error });
      const timer = setTimeout(() => {
        fail(`no response within ${Math.round(timeoutMs / 100) / 10} s`);
        sent.destroy();
      }, timeoutMs);
      this.open.add(sent);
      sent.on('response', (response) => {
        resolve(attemptOf(response));
        drain(sent, response);
      });
      sent.on('error', (error) => fail(causeOf(error)));
      sent.on('close', () => {
        clearTimeout(timer);
        this.open.delete(sent);
        // After a protocol upgrade, Node closes the connection without an error.
        fail('the connection was closed without a response');
      });
      sent.end(Buffer.from(message.body));
    });
  }

  /** Fails the requests in flight. */
  abort(): void {
    for (const sent of this.open) sent.destroy();
  }

  private request(webhook: Webhook, message: Message): ClientRequest {
    const headers = {
      'Content-Type': 'application/json; charset=utf-8',
      'User-Agent': `quorate/${packageVersion()}`,
      ...signatureHeaders(webhook, message, Date.now()),
    };
    const listed = Object.fromEntries(Object.entries(headers).map(([name, value]) => [name, [value]]));
    const target = { ...requestOfUrl(new URL(webhook.url), listed), method: 'POST', body: message.body };
    // No namespace has a space in its name, so webhooks get their own share of the host name lookups.
    const dialer = new Dialer({ verifyTls: true }, this.policy, ['all webhooks', webhook.name]);
    return request({
      method: target.method,
      path: target.path,
      headers: wireHeaders(target),
      setHost: false,
      maxHeaderSize: limits.webhookResponseBytes,
      createConnection: () => dialer.connect(target),
    });
  }
}

function attemptOf({ statusCode: status = 0, headers }: IncomingMessage): Attempt {
  if (status >= 200 && status <= 299) return { status, error: '' };
  const note = status >= 300 && status <= 399 ? ', and redirects are not followed' : '';
  return {
    status,
    error: `the receiver returned HTTP ${status}${note}`,
    retryAfterMs: delayOf(headers['retry-after']),
  };
}

/** Parses `Retry-After`, which is a number of seconds or a date. */
function delayOf(header = ''): number | undefined {
  const ms = /^\d+(?:\.\d+)?$/.test(header) ? Number(header) * 1_000 : Date.parse(header) - Date.now();
  return ms > 0 ? ms : undefined;
}

/** The body is ignored, but read within limits, so that the receiver can finish sending it. */
function drain(sent: ClientRequest, response: IncomingMessage): void {
  const timer = setTimeout(() => sent.destroy(), limits.webhookDrainMs);
  let bytes = 0;
  response.on('data', (chunk: Buffer) => {
    bytes += chunk.length;
    if (bytes > limits.webhookResponseBytes) sent.destroy();
  });
  response.on('error', () => {});
  response.on('close', () => {
    clearTimeout(timer);
    sent.destroy();
  });
}

/** Uses only the error's code, because Node's messages name the host. */
function causeOf(error: Error): string {
  const code = 'code' in error && typeof error.code === 'string' ? error.code : 'unknown error';
  if (/SELF_SIGNED|LEAF_SIGNATURE|UNABLE_TO_GET_ISSUER/.test(code))
    return `the receiver's TLS certificate is not trusted (${code}): for a private CA, set NODE_EXTRA_CA_CERTS on the members`;
  if (code === 'ERR_TLS_CERT_ALTNAME_INVALID') return `the receiver's TLS certificate is for another host (${code})`;
  if (/CERT|SIGNATURE|ISSUER/.test(code)) return `the receiver's TLS certificate is not valid (${code})`;
  if (code === 'EPROTO' || code.startsWith('ERR_SSL_'))
    return `the TLS handshake failed (${code}): check that the receiver serves HTTPS on this port`;
  if (code.startsWith('HPE_')) return `the response is not valid HTTP (${code})`;
  return causes[code] ?? `the request failed (${code})`;
}
