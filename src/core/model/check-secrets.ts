/** Redacts health checks in responses, because header values, bodies and URL passwords may be credentials. */
import { asBuffer } from '../../base/bytes.js';
import type { KeyVersion } from './key-version.js';
import { REGISTRY_ROOT } from './registry-keys.js';

/** The placeholder for a redacted value. */
export const hiddenValue = '[hidden]';

/** Redacts the user name and password of every URL in a string. */
export function withoutLogins(text: string): string {
  return text.includes('@') ? text.replace(/:\/\/[^/?#\n]*@/g, `://${hiddenValue}@`) : text;
}

const signs = ['"header', '"body":', '@'].map((text) => Buffer.from(text));
/** Caches redacted values, because an encoder reads each one twice: for its length and for its bytes. */
const redacted = new WeakMap<KeyVersion, Uint8Array>();

/**
 * Returns a key's value as the raw key APIs expose it, with credentials redacted. Only instances need this: they are
 * the only records with checks that non-administrators can read.
 */
export function publicValue(version: KeyVersion): Uint8Array {
  const { key, value } = version;
  if (!key.startsWith(REGISTRY_ROOT) || !signs.some((sign) => asBuffer(value).includes(sign))) return value;
  const shown = redacted.get(version) ?? redact(value);
  redacted.set(version, shown);
  return shown;
}

type Fields = Record<string, unknown>;

/** Release 0.2.0 stored Consul's fields without validating them, so any of them may have any type. */
function redact(value: Uint8Array): Uint8Array {
  const instance = fieldsOf(JSON.parse(asBuffer(value).toString()));
  const before = JSON.stringify(instance);
  const agent = fieldsOf(instance.agent);
  for (const check of listOf(instance.checks)) {
    const http = fieldsOf(check.http);
    replace(http, 'headers', (headers) => hideValues(headers, hiddenValue));
    replace(http, 'body', () => hiddenValue);
  }
  for (const check of listOf(agent.checks)) {
    const definition = fieldsOf(check.definition);
    replace(definition, 'header', (headers) => hideValues(headers, [hiddenValue]));
    replace(definition, 'body', () => hiddenValue);
    replace(definition, 'http', hideUrlLogin);
    replace(check, 'output', hideLogins);
  }
  if (instance.agent !== undefined) replace(instance, 'healthReason', hideLogins);
  replace(agent, 'nodeFault', hideLogins);
  const after = JSON.stringify(instance);
  return after === before ? value : Buffer.from(after);
}

function replace(fields: Fields, name: string, hide: (value: unknown) => unknown): void {
  if (fields[name] !== undefined) fields[name] = hide(fields[name]);
}

function hideValues(headers: unknown, hidden: unknown): Fields {
  return Object.fromEntries(Object.keys(fieldsOf(headers)).map((name) => [name, hidden]));
}

function hideLogins(value: unknown): string {
  return typeof value === 'string' ? withoutLogins(value) : hiddenValue;
}

/**
 * An unescaped `/` in the password or a missing scheme makes a URL invalid. Its credentials may then end at any `@`.
 */
function hideUrlLogin(url: unknown): string {
  if (typeof url !== 'string' || (/^https?:\/\//i.test(url) && URL.canParse(url))) return hideLogins(url);
  return url.includes('@') ? hiddenValue + url.slice(url.lastIndexOf('@')) : url;
}

function isFields(value: unknown): value is Fields {
  return typeof value === 'object' && value !== null && !Array.isArray(value);
}

function fieldsOf(value: unknown): Fields {
  return isFields(value) ? value : {};
}

function listOf(value: unknown): Fields[] {
  return Array.isArray(value) ? value.filter(isFields) : [];
}
