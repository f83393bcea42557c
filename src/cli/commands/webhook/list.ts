/** The commands that show webhooks. */
import type { Command } from 'commander';
import type { Webhook } from '../../../client/index.js';
import { callCommand } from '../../../terminal/call.js';
import { counted, escapeControls, table, time } from '../../../terminal/output/table.js';
import { withClient } from '../../../terminal/session.js';
import type { Terminal } from '../../../terminal/terminal.js';
import { webhookCommand } from './webhook-command.js';

export function listCommand(terminal: Terminal): Command {
  return callCommand('list', 'list the webhooks and their backlogs')
    .addHelpText(
      'after',
      `
Examples:
  quorate webhook list`,
    )
    .action((_options: object, self: Command) =>
      withClient(self, terminal, async ({ client, printResult }) => {
        const webhooks = await client.webhooks.list();
        printResult({ webhooks }, () => (webhooks.length > 0 ? listText(webhooks) : 'there are no webhooks'));
      }),
    );
}

export function showCommand(terminal: Terminal): Command {
  const help = `
Examples:
  quorate webhook show deploys
  quorate webhook show deploys --reveal`;
  return webhookCommand('show', 'show the settings and deliveries of a webhook', help)
    .option('--reveal', 'also show the full URL and the signing secret; this is audited')
    .action((name: string, options: { reveal?: boolean }, self: Command) =>
      withClient(self, terminal, async ({ client, printResult }) => {
        const webhook = await (options.reveal ? client.webhooks.reveal(name) : client.webhooks.get(name));
        printResult(webhook, () => detailsText(webhook));
      }),
    );
}

function listText(webhooks: readonly Webhook[]): string {
  const rows = webhooks.map((webhook) => {
    const { name, origin, format, events, namespaces, state, backlog, delivered, dropped } = webhook;
    return [name, origin, format, events.join(), namespaces.join(), state, backlog, delivered, dropped];
  });
  return [
    table(['NAME', 'RECEIVER', 'FORMAT', 'EVENTS', 'NAMESPACES', 'STATE', 'BACKLOG', 'DELIVERED', 'DROPPED'], rows, [
      'FORMAT',
      'DELIVERED',
    ]),
    ...webhooks.flatMap(({ name, failure }) => (failure ? escapeControls(`${name}: ${failureText(failure)}`) : [])),
  ].join('\n');
}

export function detailsText(webhook: Webhook & { readonly url?: string; readonly secret?: string }): string {
  const { oldest, deliveredAt, failure } = webhook;
  const fields = {
    name: webhook.name,
    receiver: webhook.url ?? webhook.origin,
    secret: webhook.secret,
    format: webhook.format + (webhook.hasBotSecret ? ', signed with a bot secret' : ''),
    events: webhook.events.join(', '),
    namespaces: webhook.namespaces.join(', '),
    state: webhook.paused && webhook.state !== 'paused' ? `${webhook.state}, paused` : webhook.state,
    error: failure && failureText(failure),
    backlog: `${webhook.backlog}${oldest ? `, starting with ${oldest.type} at ${utc(oldest.at)}` : ''}`,
    delivered: `${webhook.delivered}${deliveredAt ? `, the last at ${utc(deliveredAt)}` : ''}`,
    dropped: String(webhook.dropped),
  };
  return Object.entries(fields)
    .flatMap(([label, value]) => (value === undefined ? [] : `${label}:`.padEnd(12) + escapeControls(value)))
    .join('\n');
}

function failureText({ error, attempts, since }: NonNullable<Webhook['failure']>): string {
  return `${error} (${counted(attempts, 'attempt')} since ${utc(since)})`;
}

function utc(date: Date): string {
  return time(date.getTime());
}
