/** Manages webhooks (see docs/guides/webhooks.md). */

import { present } from '../../base/assert.js';
import { limits } from '../../base/limits.js';
import type { WebhookFormat } from '../../base/webhooks.js';
import {
  type ListWebhooksResponse,
  type TestWebhookResponse,
  type Webhook as WebhookMessage,
  type WebhookResponse,
  webhookService,
} from '../../wire/proto/gen/quorate.js';
import type { Connection } from '../connection/connection.js';
import type { CallOptions } from '../options.js';

/** A webhook's settings, except for its credentials, and the state of its deliveries. */
export interface Webhook {
  readonly name: string;
  /** The scheme, host and port of the URL. */
  readonly origin: string;
  /** A `WebhookFormat`, or a format that a newer version has added. */
  readonly format: string;
  readonly events: readonly string[];
  readonly namespaces: readonly string[];
  readonly paused: boolean;
  /** True if requests are signed for a DingTalk or Feishu bot. */
  readonly hasBotSecret: boolean;
  /** `ok`, `paused` or `retrying`, or a state that raises the `webhook` alarm: `failing`, `dropping` or `slow`. */
  readonly state: string;
  /** The number of undelivered events. */
  readonly backlog: number;
  /** The oldest undelivered event. */
  readonly oldest: { readonly type: string; readonly at: Date } | undefined;
  readonly delivered: number;
  readonly deliveredAt: Date | undefined;
  /** The number of events that were dropped from a full backlog or skipped. */
  readonly dropped: number;
  /** Set if the latest attempt failed. */
  readonly failure: { readonly error: string; readonly attempts: number; readonly since: Date } | undefined;
}

/** The optional settings of a webhook. */
export interface WebhookOptions {
  /** Default: the format of a well-known chat service at the URL's host, and otherwise `json`. */
  readonly format?: WebhookFormat | undefined;
  /** Event types, groups such as `release.*`, or `*`. Default: all. */
  readonly events?: readonly string[] | undefined;
  /** Namespaces, or `*`. Default: all. */
  readonly namespaces?: readonly string[] | undefined;
  /** The signing secret: `whsec_` followed by 24 to 64 bytes in base64. Default: a random secret. */
  readonly secret?: string | undefined;
  /** The secret of a DingTalk or Feishu bot that requires signatures. An empty string or a new format removes it. */
  readonly botSecret?: string | undefined;
}

/** The settings to change. Omitted settings keep their values. */
export interface WebhookChange extends WebhookOptions {
  readonly url?: string | undefined;
  /** A paused webhook collects events, but is not sent any. */
  readonly paused?: boolean | undefined;
}

/** The outcome of a test delivery. */
export interface WebhookTest {
  /** The receiver's HTTP status, or 0 if it did not respond. */
  readonly status: number;
  /** Why the delivery failed, or empty if it succeeded. */
  readonly error: string;
  readonly durationMs: number;
}

/**
 * Manages webhooks. Available as `quorate.webhooks`. It requires the `admin` permission. Methods that take the name of
 * an existing webhook throw WEBHOOK_NOT_FOUND if there is none.
 */
export class WebhooksClient {
  /** @internal Created by `connect()`. */
  constructor(private readonly connection: Connection) {}

  /**
   * Creates a webhook, which receives the events from now on, and returns it with its signing secret.
   * @throws QuorateError WEBHOOK_EXISTS, TOO_MANY_WEBHOOKS
   */
  async create(
    name: string,
    url: string,
    settings: WebhookOptions = {},
    options?: CallOptions,
  ): Promise<Webhook & { readonly secret: string }> {
    return this.connection.unary(procedures.create, { ...this.requestOf(name, settings), url }, options);
  }

  /** Changes some settings, and retries a failed delivery at once. The backlog is kept. */
  async update(name: string, change: WebhookChange, options?: CallOptions): Promise<Webhook> {
    const { url, paused } = change;
    return this.connection.unary(procedures.update, { ...this.requestOf(name, change), url, paused }, options);
  }

  /** Returns a new random signing secret. For 24 hours, requests are also signed with the previous one. */
  async rotateSecret(name: string, options?: CallOptions): Promise<string> {
    return this.connection.unary(procedures.rotate, { ...this.requestOf(name), rotateSecret: true }, options);
  }

  /** Drops the oldest undelivered event, or with `all` the whole backlog. */
  async skip(
    name: string,
    { all, ...options }: CallOptions & { readonly all?: boolean | undefined } = {},
  ): Promise<Webhook> {
    return this.connection.unary(procedures.skip, { name, all, requestId: this.connection.nextRequestId() }, options);
  }

  /** Deletes a webhook and its backlog. */
  async delete(name: string, options?: CallOptions): Promise<void> {
    await this.connection.unary(procedures.delete, { name, requestId: this.connection.nextRequestId() }, options);
  }

  /** Returns one webhook. */
  async get(name: string, options?: CallOptions): Promise<Webhook> {
    return this.connection.unary(procedures.get, { name }, options);
  }

  /** Returns a webhook with its URL and signing secret. This is recorded in the audit log. */
  async reveal(
    name: string,
    options?: CallOptions,
  ): Promise<Webhook & { readonly url: string; readonly secret: string }> {
    return this.connection.unary(procedures.reveal, { name, reveal: true }, options);
  }

  /** Lists the webhooks, sorted by name. */
  async list(options?: CallOptions): Promise<Webhook[]> {
    return this.connection.unary(procedures.list, {}, options);
  }

  /**
   * Sends one test message, ahead of the backlog. A failed delivery is reported in the result, and not thrown. The 15 s
   * that a receiver has to respond are added to the client's timeout.
   */
  async test(name: string, options?: CallOptions): Promise<WebhookTest> {
    const { connection } = this;
    // A hedged request would send the message again from another member.
    const hedgeAfterMs = limits.webhookTimeoutMs + connection.tuning.hedgeAfterMs;
    const timeoutMs = options?.timeoutMs ?? limits.webhookTimeoutMs + connection.timeoutMs;
    return connection.unary({ ...procedures.test, hedgeAfterMs }, { name }, { ...options, timeoutMs });
  }

  private requestOf(name: string, { format, events = [], namespaces = [], secret, botSecret }: WebhookOptions = {}) {
    const requestId = this.connection.nextRequestId();
    return { name, format, events: [...events], namespaces: [...namespaces], secret, botSecret, requestId };
  }
}

function webhookOf(message: WebhookMessage): Webhook {
  const { name, origin, format, events, namespaces, paused, state, backlog, delivered, dropped, error } = message;
  return {
    name,
    origin,
    format,
    events,
    namespaces,
    paused,
    hasBotSecret: message.hasBotSecret,
    state,
    backlog,
    oldest: backlog > 0 ? { type: message.oldestType, at: new Date(message.oldestAtMs) } : undefined,
    delivered,
    deliveredAt: message.deliveredAtMs > 0 ? new Date(message.deliveredAtMs) : undefined,
    dropped,
    failure: error ? { error, attempts: message.failedAttempts, since: new Date(message.failingSinceMs) } : undefined,
  };
}

const one = ({ webhook }: WebhookResponse): Webhook => webhookOf(present(webhook, 'the response has a webhook'));
const withSecret = (response: WebhookResponse) => ({ ...one(response), secret: response.secret });

const procedures = {
  create: { method: webhookService.create, convert: withSecret },
  update: { method: webhookService.update, convert: one },
  rotate: { method: webhookService.update, convert: ({ secret }: WebhookResponse) => secret },
  skip: { method: webhookService.skip, convert: one },
  delete: { method: webhookService.delete, convert: () => undefined },
  get: { method: webhookService.get, convert: one },
  reveal: {
    method: webhookService.get,
    convert: (response: WebhookResponse) => ({ ...withSecret(response), url: response.url }),
  },
  list: { method: webhookService.list, convert: ({ webhooks }: ListWebhooksResponse) => webhooks.map(webhookOf) },
  test: {
    method: webhookService.test,
    convert: ({ status, error, durationMs }: TestWebhookResponse): WebhookTest => ({ status, error, durationMs }),
  },
};
