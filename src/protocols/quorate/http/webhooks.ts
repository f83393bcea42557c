import { present } from '../../../base/assert.js';
import { Webhook, type WebhookDetails } from '../../../wire/http/webhooks.js';
import { type WebhookResponse, webhookService } from '../../../wire/proto/gen/quorate.js';
import {
  onCreateWebhook,
  onDeleteWebhook,
  onGetWebhook,
  onListWebhooks,
  onSkipWebhookEvents,
  onTestWebhook,
  onUpdateWebhook,
  type WebhookTester,
} from '../webhooks.js';
import { readOf } from './fields.js';
import { native, type RouteHandlers } from './router.js';

export function webhookRoutes(tester: WebhookTester) {
  return {
    'GET /webhooks': native(
      webhookService.list,
      onListWebhooks,
      (input) => ({ read: readOf(input) }),
      ({ webhooks }) => ({ webhooks: webhooks.map(webhookJson) }),
    ),
    'POST /webhooks': native(webhookService.create, onCreateWebhook, (input) => input, detailsOf),
    'GET /webhooks/{name}': native(
      webhookService.get,
      onGetWebhook,
      ({ name, reveal, ...input }) => ({ name, reveal, read: readOf(input) }),
      detailsOf,
    ),
    'PUT /webhooks/{name}': native(webhookService.update, onUpdateWebhook, (input) => input, detailsOf),
    'DELETE /webhooks/{name}': native(
      webhookService.delete,
      onDeleteWebhook,
      (input) => input,
      () => ({}),
    ),
    'POST /webhooks/{name}/skip': native(webhookService.skip, onSkipWebhookEvents, (input) => input, detailsOf),
    'POST /webhooks/{name}/test': native(
      webhookService.test,
      (request, call) => onTestWebhook(request, call, tester),
      (input) => input,
      ({ status, error, durationMs }) => ({ status, error, durationMs }),
    ),
  } satisfies Partial<RouteHandlers>;
}

/** Spreading the message would lose the fields that have their default value, which it inherits. */
function webhookJson(webhook: Webhook): Webhook {
  return Webhook.parse(webhook);
}

function detailsOf({ webhook, url, secret }: WebhookResponse): WebhookDetails {
  return {
    ...webhookJson(present(webhook, 'the response has a webhook')),
    url: url || undefined,
    secret: secret || undefined,
  };
}
