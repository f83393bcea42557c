/** The command with which an administrator creates, changes or deletes a webhook. */

import { need } from '../../model/grant.js';
import { message } from '../../model/messages/message.js';
import type { Webhook, WebhookSettings } from '../../model/webhook.js';
import { madeByCaller } from '../auth/authorship.js';
import { PREVIOUS_WEBHOOK_SECRET_MS } from '../bounds.js';
import type { ResourceState } from '../changes/resource-entries.js';
import { failure, levelTooLow } from '../failure.js';
import { scopes } from '../gate.js';
import type { Parts } from '../parts.js';
import { replaySince } from '../replay-levels.js';
import type { ErrorResult } from '../types.js';
import { asJson, type CommandType } from './command-type.js';

/** Omitted settings keep their values. An empty `botSecret` removes it. */
export type WebhookUpdate = { readonly [Name in keyof WebhookSettings]?: WebhookSettings[Name] | undefined };

export type WebhookChange =
  | { readonly action: 'create'; readonly settings: WebhookSettings }
  | { readonly action: 'update'; readonly settings: WebhookUpdate }
  /** Drops the oldest undelivered event, or all of them. */
  | { readonly action: 'skip'; readonly all: boolean }
  | { readonly action: 'delete' };

/** Stored in the log as JSON, so the field names are part of the log format. */
export type ChangeWebhookCommand = WebhookChange & { readonly kind: 'changeWebhook'; readonly name: string };

export const changeWebhook: CommandType<'changeWebhook', ChangeWebhookCommand> = {
  ...asJson,
  missingPermission: () => need.admin,
  scope: scopes.noNamespace,
  timeline: { entries: ['webhook'], resources: (parts, { name }) => [stateOf(parts, name)], omits: ['housekeeping'] },
  undo: { webhook: () => 'the timeline keeps no URLs or secrets; use "quorate webhook set"' },
  apply: (parts, command) => applyChange(parts, command) ?? { kind: 'ok' },
  // The number of webhooks is bounded, and a full cluster is when an operator needs them most.
  growth: () => 'none',
};

/** The URL of a chat bot is its credential. */
function stateOf({ webhooks }: Parts, name: string): ResourceState {
  const webhook = webhooks.get(name);
  const { format, events, namespaces, paused, url, secret, botSecret } = webhook ?? {};
  return {
    resource: { kind: 'webhook', namespace: '', name },
    fields: webhook && { format, events, namespaces, paused },
    hidden: { url, secret, botSecret },
  };
}

export function webhookNotFound(name: string): ErrorResult {
  return failure('WEBHOOK_NOT_FOUND', message('webhookNotFound', name), { name });
}

function applyChange(parts: Parts, command: ChangeWebhookCommand): ErrorResult | undefined {
  const { webhooks, level, wallMs } = parts;
  if (level < replaySince.webhooks) return levelTooLow('webhooks need feature level 14');
  if (command.action === 'create') return create(parts, command.name, command.settings);
  const webhook = webhooks.get(command.name);
  if (!webhook) return webhookNotFound(command.name);
  if (command.action === 'delete') {
    webhooks.delete(webhook);
    return undefined;
  }
  if (command.action === 'skip')
    webhooks.backlogs.remove(webhook.id, command.all ? Number.POSITIVE_INFINITY : 1, 'dropped');
  const update = command.action === 'update' ? command.settings : {};
  const { failure: latest } = webhooks.backlogOf(webhook).progress;
  // A 410 applies to one URL. Its pause ends with a new URL, and is reported until then or until someone sets `paused`.
  const isPausedByReceiver = latest?.isGone && update.paused === undefined;
  const hasNewUrl = update.url !== undefined && update.url !== webhook.url;
  const next = updated(webhook, isPausedByReceiver && hasNewUrl ? { ...update, paused: false } : update, wallMs);
  webhooks.set(hasNewUrl ? { ...next, ...madeByCaller(parts) } : next);
  // A change acknowledges past problems. If the receiver still fails, the next attempts report that again.
  const remaining = isPausedByReceiver && !hasNewUrl ? latest : undefined;
  webhooks.backlogs.update(webhook.id, { failure: remaining, overflowedAtMs: undefined });
  return undefined;
}

function create(parts: Parts, name: string, settings: WebhookSettings): ErrorResult | undefined {
  const { webhooks, bounds, wallMs } = parts;
  if (webhooks.get(name)) return failure('WEBHOOK_EXISTS', message('webhookExists', name), { name });
  if (webhooks.all.length >= bounds.webhooks)
    return failure('TOO_MANY_WEBHOOKS', message('tooManyWebhooks', bounds.webhooks));
  webhooks.create({ ...settings, name, version: 1, createdAtMs: wallMs, ...madeByCaller(parts) });
  return undefined;
}

function updated(webhook: Webhook, update: WebhookUpdate, wallMs: number): Webhook {
  const { url = webhook.url, format = webhook.format, secret = webhook.secret, paused = webhook.paused } = update;
  const { events = webhook.events, namespaces = webhook.namespaces } = update;
  const previous =
    secret === webhook.secret
      ? webhook.previous
      : { secret: webhook.secret, untilMs: wallMs + PREVIOUS_WEBHOOK_SECRET_MS };
  // A bot's secret is of no use to another service, which must not get signatures made with it.
  const botSecret = (update.botSecret ?? (format === webhook.format ? webhook.botSecret : '')) || undefined;
  const version = webhook.version + 1;
  return { ...webhook, url, format, events, namespaces, secret, paused, version, previous, botSecret };
}
