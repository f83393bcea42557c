import type { ChangeWebhookCommand } from '../../../src/core/machine/commands/change-webhook.js';
import type { Webhook, WebhookSettings } from '../../../src/core/model/webhook.js';

/** The secret of the test vector that the Standard Webhooks libraries share. */
export const referenceSecret = 'whsec_MfKQ9r8GKYqrTwjUPD8ILPZIo2LaLaSw';

const defaults: WebhookSettings = {
  url: 'http://127.0.0.1:1/hook',
  format: 'json',
  events: ['*'],
  namespaces: ['*'],
  secret: referenceSecret,
  paused: false,
};

export function createWebhook(name: string, settings: Partial<WebhookSettings> = {}): ChangeWebhookCommand {
  return { kind: 'changeWebhook', action: 'create', name, settings: { ...defaults, ...settings } };
}

export function webhook(given: Partial<Webhook> = {}): Webhook {
  return { ...defaults, name: 'hook', id: 1, version: 1, createdAtMs: 0, ...given };
}
