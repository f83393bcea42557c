import * as z from 'zod';
import { concurrently } from '../../../base/async/concurrently.js';
import { limits } from '../../../base/limits.js';
import { MATCH_ALL, takesBotSecret, webhookFormats } from '../../../base/webhooks.js';
import { checkWebhookName } from '../../../core/model/validate.js';
import {
  checkBotSecret,
  checkEventFilter,
  checkNamespaceFilter,
  checkWebhookSecret,
  checkWebhookUrl,
  defaultFormatOf,
} from '../../../core/model/webhook.js';
import { CommandError } from '../../../terminal/exit-codes.js';
import type { Cluster } from '../cluster.js';
import { except, secretSource, sensitiveText, sortedSet, texts, withoutDefaults } from '../fields.js';
import type { ResourceKind } from '../resource-kind.js';
import { SecretValue } from '../secret-value.js';

const spec = z.strictObject({
  url: sensitiveText.describe('The URL of the receiver.'),
  format: z.enum(webhookFormats).optional().describe('Default: that of a well-known chat service, or json.'),
  events: texts.min(1).optional().describe('Event types or groups. Default: all.'),
  namespaces: texts.min(1).optional().describe('Default: all.'),
  secret: secretSource.optional().describe('The signing secret. If omitted, the cluster generates and keeps one.'),
  initialBotSecret: secretSource.optional().describe('For DingTalk and Feishu. Set only if the webhook has none.'),
  paused: z.boolean().optional(),
});
type Spec = z.infer<typeof spec>;
type Webhook = Omit<Spec, 'url' | 'secret' | 'initialBotSecret'> & {
  readonly url: SecretValue;
  readonly secret?: SecretValue | undefined;
  readonly initialBotSecret?: SecretValue | undefined;
};

export const webhookKind: ResourceKind<Spec, Webhook> = {
  kind: 'webhook',
  section: 'webhooks',
  description: 'Webhooks by name.',
  spec,
  checkName: checkWebhookName,
  list,
  async read(cluster, names) {
    const existing = (await list(cluster)).filter((name) => names.includes(name));
    return concurrently(existing, async (name) => {
      const found = await cluster.client.webhooks.reveal(name);
      const format = webhookFormats.find((each) => each === found.format);
      const [url, secret] = [new SecretValue(found.url), new SecretValue(found.secret)];
      const initialBotSecret = found.hasBotSecret ? new SecretValue() : undefined;
      return [name, canonical({ ...found, format, url, secret, initialBotSecret })] as const;
    });
  },
  desired(_name, entry, inputs) {
    const url = inputs.secret(entry.url);
    const secret = entry.secret ? inputs.secret(entry.secret) : inputs.current?.secret;
    if (secret?.isKnown) checkWebhookSecret(secret.text());
    const usualFormat = url.isKnown ? defaultFormatOf(checkWebhookUrl(url.text())) : inputs.current?.format;
    const [events, namespaces] = [checkEventFilter(entry.events ?? []), checkNamespaceFilter(entry.namespaces ?? [])];
    const format = entry.format ?? usualFormat;
    // The cluster never returns a bot's secret, and drops it when the format changes.
    const kept = format === inputs.current?.format ? inputs.current?.initialBotSecret : undefined;
    const initialBotSecret = kept ?? (entry.initialBotSecret && inputs.secret(entry.initialBotSecret));
    if (initialBotSecret?.isKnown) checkBotSecret(initialBotSecret.text());
    if (initialBotSecret && format && !takesBotSecret(format))
      throw new CommandError(`the format ${format} has no bot secret`);
    if (initialBotSecret?.isKnown && inputs.current?.initialBotSecret)
      throw new CommandError('its format and bot secret cannot change together: use a new name');
    return canonical({ url, secret, initialBotSecret, format, events, namespaces, paused: entry.paused });
  },
  laneOf: ({ name }) => name,
  steps({ name, current, desired }, { cluster }) {
    const { webhooks } = cluster.client;
    if (!desired) return [{ phase: 'remove', run: () => webhooks.delete(name) }];
    const { url, secret, format, events = [MATCH_ALL], namespaces = [MATCH_ALL], paused = false } = desired;
    const run = async () => {
      // Sending the current secret again would end the grace period of a rotation.
      const isNew = secret && secret.text() !== current?.secret?.text();
      const botSecret = desired.initialBotSecret?.isKnown ? desired.initialBotSecret.text() : undefined;
      const settings = { format, events, namespaces, botSecret, secret: isNew ? secret.text() : undefined };
      if (current) return webhooks.update(name, { ...settings, url: url.text(), paused });
      await webhooks.create(name, url.text(), settings);
      return paused && webhooks.update(name, { paused });
    };
    // A webhook that starts out paused cannot be created in one request, so it must not exist while documents change.
    return [{ phase: paused && !current ? 'finish' : 'prepare', run }];
  },
  async *validate(outcome) {
    const added = outcome.changes(webhookKind).filter(({ current }) => !current).length;
    if (added > 0 && (await list(outcome.cluster)).length + added > limits.webhooks)
      yield { message: `a cluster can have at most ${limits.webhooks} webhooks` };
  },
};

async function list({ client }: Cluster): Promise<string[]> {
  return (await client.webhooks.list()).map(({ name }) => name);
}

type Filters = Readonly<Record<'events' | 'namespaces', readonly string[]>>;

function canonical({
  url,
  secret,
  initialBotSecret,
  format,
  events,
  namespaces,
  paused,
}: Omit<Webhook, keyof Filters> & Filters): Webhook {
  const filter = (entries: readonly string[]) => except(sortedSet(entries), [MATCH_ALL]);
  return {
    url,
    ...withoutDefaults({
      format,
      events: filter(events),
      namespaces: filter(namespaces),
      secret,
      initialBotSecret,
      paused,
    }),
  };
}
