/** A webhook's settings and their validation. Errors never repeat the URL or the secret: both are credentials. */

import { limits } from '../../base/limits.js';
import {
  MATCH_ALL,
  type WebhookEventType,
  type WebhookFormat,
  webhookEventGroups,
  webhookEventTypes,
} from '../../base/webhooks.js';
import type { Authorship } from './authorship.js';
import { checkAtMost, checkNamespace, invalidField, shown } from './validate.js';

/** The name prefix of the records that hold the webhooks' settings. */
export const WEBHOOK_RECORDS = 'webhook/settings/';
export const SECRET_PREFIX = 'whsec_';
/** The key sizes that Standard Webhooks allows. */
const keyBytes = { min: 24, max: 64 };

export interface WebhookSettings {
  readonly url: string;
  readonly format: WebhookFormat;
  /** Event types, groups such as `release.*`, or only `*`. */
  readonly events: readonly string[];
  /** Namespaces, or only `*`. */
  readonly namespaces: readonly string[];
  /** The signing secret: `whsec_` and a key in base64. */
  readonly secret: string;
  /** The secret that a DingTalk or Feishu bot has issued for its own kind of signature. */
  readonly botSecret?: string | undefined;
  /** A paused webhook collects events, but is not sent any. */
  readonly paused: boolean;
}

/** Stored as JSON, so the field names are part of the storage format. */
export interface Webhook extends WebhookSettings {
  readonly name: string;
  /** Never reused, so a delayed report cannot affect a later webhook with the same name. */
  readonly id: number;
  /** Increases with every change by an administrator. */
  readonly version: number;
  readonly createdAtMs: number;
  /** The credentials that set the URL. Absent if that was below feature level 22. */
  readonly madeBy?: Authorship;
  /** After a rotation, requests are also signed with the previous secret for a while. */
  readonly previous?: { readonly secret: string; readonly untilMs: number } | undefined;
}

/**
 * Returns true if the webhook's filters match an event.
 * @param namespace undefined for an alarm or a token. A webhook that is limited to namespaces gets such events only if
 * it names them.
 */
export function matchesEvent(
  { events, namespaces }: WebhookSettings,
  type: WebhookEventType,
  namespace?: string,
): boolean {
  const isNamed = events.includes(type) || events.includes(`${type.slice(0, type.indexOf('.'))}.*`);
  if (!isNamed && !events.includes(MATCH_ALL)) return false;
  return namespaces.includes(MATCH_ALL) || (namespace === undefined ? isNamed : namespaces.includes(namespace));
}

/** @throws QuorateError INVALID_FIELD */
export function checkWebhookUrl(text: string): string {
  checkAtMost('url', text.length, 'characters', limits.webhookUrlLength);
  if (!/^https?:\/\/[^\s\p{Cc}/][^\s\p{Cc}]*$/iu.test(text) || !URL.canParse(text))
    throw invalidField('url', 'must be an http:// or https:// URL without spaces');
  const { port, username, password } = new URL(text);
  if (port === '0') throw invalidField('url', 'must not have port 0');
  try {
    decodeURIComponent(`${username}:${password}`);
  } catch {
    throw invalidField('url', 'has a user name or password with invalid percent-encoding; write % as %25');
  }
  return text;
}

/** @throws QuorateError INVALID_FIELD */
export function checkWebhookSecret(secret: string): string {
  const key = signingKeyOf(secret);
  if (SECRET_PREFIX + key.toString('base64') === secret && key.length >= keyBytes.min && key.length <= keyBytes.max)
    return secret;
  throw invalidField(
    'secret',
    `must be ${SECRET_PREFIX} followed by ${keyBytes.min} to ${keyBytes.max} bytes in base64; the secret of a DingTalk or Feishu bot is set as the bot secret`,
  );
}

/** @throws QuorateError INVALID_FIELD */
export function checkBotSecret(secret: string): string {
  checkAtMost('bot_secret', secret.length, 'characters', limits.webhookBotSecretLength);
  if (!/^[!-~]*$/.test(secret)) throw invalidField('bot_secret', 'must be printable ASCII without spaces');
  return secret;
}

export function signingKeyOf(secret: string): Buffer {
  return Buffer.from(secret.slice(SECRET_PREFIX.length), 'base64');
}

/**
 * Validates an event filter, and writes a group such as `release` as `release.*`.
 * @throws QuorateError INVALID_FIELD
 */
export function checkEventFilter(events: readonly string[]): string[] {
  return checkFilter(events, 'events', (given) => {
    const group = webhookEventGroups.find((each) => given === each || given === `${each}.*`);
    if (group) return `${group}.*`;
    if (webhookEventTypes.some((type) => type === given)) return given;
    const siblings = webhookEventTypes.filter((type) => type.split('.')[0] === given.split('.', 1)[0]);
    const choices = siblings.length > 0 ? siblings : webhookEventGroups;
    throw invalidField('events', `has the unknown event type ${shown(given)}; try ${choices.join(', ')}`);
  });
}

/** @throws QuorateError INVALID_FIELD, INVALID_NAME */
export function checkNamespaceFilter(namespaces: readonly string[]): string[] {
  return checkFilter(namespaces, 'namespaces', (namespace) => {
    checkNamespace(namespace, 'namespaces');
    return namespace;
  });
}

function checkFilter(entries: readonly string[], field: string, check: (entry: string) => string): string[] {
  checkAtMost(field, entries.length, 'entries', limits.webhookFilterEntries);
  const checked = entries.map((entry) => (entry === MATCH_ALL ? entry : check(entry)));
  return checked.includes(MATCH_ALL) ? [MATCH_ALL] : [...new Set(checked)];
}

const chatHosts: readonly (readonly [RegExp, WebhookFormat])[] = [
  [/^(?:hooks\.slack(?:-gov)?\.com|chat\.googleapis\.com)$/, 'text'],
  [/(?:^|\.)discord(?:app)?\.com$/, 'discord'],
  [/\.(?:webhook\.office\.com|logic\.azure\.com|api\.powerplatform\.com)$/, 'teams'],
  [/^oapi\.dingtalk\.(?:com|io)$/, 'dingtalk'],
  [/^open\.(?:feishu\.cn|larksuite\.com)$/, 'feishu'],
  [/^qyapi\.weixin\.qq\.com$/, 'wecom'],
];

/** Returns the format that a well-known chat service accepts at this URL, and `json` for any other. */
export function defaultFormatOf(url: string): WebhookFormat {
  const { hostname } = new URL(url);
  return chatHosts.find(([host]) => host.test(hostname))?.[1] ?? 'json';
}

export function includesNamespace({ namespaces }: WebhookSettings, namespace: string): boolean {
  return namespaces.includes(MATCH_ALL) || namespaces.includes(namespace);
}
