/** Parsers for command-line arguments. Commander reports their errors as usage errors (exit code 2). */

import path from 'node:path';
import { InvalidArgumentError } from 'commander';
import { QuorateError } from '../base/errors.js';
import { type Address, bracketsHint, parseAddress } from '../base/settings/address.js';
import { resolveUserPath } from '../base/system/user-path.js';
import { durationHelp, parseDuration } from '../base/text/duration.js';
import { parseInstantOrAge } from '../base/text/instant.js';
import { parseSize, sizeHelp } from '../base/text/size.js';
import { errorMessage } from '../base/thrown.js';
import { parseEndpoint, wantTls } from '../client/connection/endpoint-list.js';

export interface DocumentName {
  readonly namespace: string;
  readonly key: string;
}

export interface ServiceName {
  readonly namespace: string;
  readonly service: string;
}

export interface InstanceName extends ServiceName {
  readonly id: string;
}

/** Parses `prod/db/url` as the key `db/url` in the namespace `prod`. */
export function documentName(text: string): DocumentName {
  const slash = text.indexOf('/');
  if (slash < 1 || slash === text.length - 1)
    throw new InvalidArgumentError('Expected namespace/key, such as prod/db/url.');
  return { namespace: text.slice(0, slash), key: text.slice(slash + 1) };
}

/** Returns the path unchanged, except to expand a `~/` that the shell did not, as in `--data=~/quorate`. */
export function filePath(text: string): string {
  try {
    const found = resolveUserPath(text, process.cwd());
    return found.path === path.resolve(text) ? text : found.path;
  } catch (error) {
    throw new InvalidArgumentError(`The path ${errorMessage(error)}.`);
  }
}

/** An unset shell variable must not select the default cluster. */
export function contextName(text: string): string {
  if (isContextName(text)) return text;
  throw new InvalidArgumentError('Expected up to 63 letters, digits, dots, dashes and underscores.');
}

export function isContextName(text: string): boolean {
  return /^[A-Za-z0-9][\w.-]{0,62}$/.test(text);
}

/** Parses a prefix. `prod` and `prod/` select a namespace, and `prod/db/` selects its keys that start with `db/`. */
export function documentPrefix(text: string): DocumentName {
  const slash = text.indexOf('/');
  if (text === '' || slash === 0)
    throw new InvalidArgumentError('Expected a namespace or namespace/prefix, such as prod or prod/db/.');
  return slash < 0 ? { namespace: text, key: '' } : { namespace: text.slice(0, slash), key: text.slice(slash + 1) };
}

/** Parses a prefix of complete path segments: `prod/db` means `prod/db/` and does not match `prod/dbx`. */
export function documentFolder(text: string): DocumentName {
  return documentPrefix(text.endsWith('/') ? text : `${text}/`);
}

/** Accepts any raw key or prefix. As an argument's parser, it selects the shell completion. */
export function rawKey(text: string): string {
  return text;
}

export function namespaceName(text: string): string {
  if (text === '' || text.includes('/')) throw new InvalidArgumentError('Expected a namespace, such as prod.');
  return text;
}

/** Parses a namespace with optional services: `prod` or `prod/compute`. */
export function servicesOf(text: string): string[] {
  return text.split('/');
}

/** Parses a service name such as `prod/compute`. */
export function serviceName(text: string): ServiceName {
  const [namespace, service, ...rest] = text.split('/');
  if (!namespace || !service || rest.length > 0)
    throw new InvalidArgumentError('Expected namespace/service, such as prod/compute.');
  return { namespace, service };
}

/** Parses a service name with an optional namespace: `compute` or `prod/compute`. */
export function shortServiceName(text: string): { readonly namespace?: string; readonly service: string } {
  if (text.includes('/')) return serviceName(text);
  if (text === '') throw new InvalidArgumentError('Expected a service name or namespace/name, such as prod/compute.');
  return { service: text };
}

/** Parses an instance name such as `prod/compute/i1`. */
export function instanceName(text: string): InstanceName {
  const [namespace, service, id, ...rest] = text.split('/');
  if (!namespace || !service || !id || rest.length > 0)
    throw new InvalidArgumentError('Expected namespace/service/id, such as prod/compute/i1.');
  return { namespace, service, id };
}

export function serviceOrInstance(text: string): ServiceName | InstanceName {
  const parts = text.split('/').length;
  if (parts === 2) return serviceName(text);
  if (parts === 3) return instanceName(text);
  throw new InvalidArgumentError('Expected a service or an instance, such as prod/compute or prod/compute/i1.');
}

/** Parses one of a member's addresses as `host:port`. */
export function address(text: string): Address {
  return hostAndPort(text, '127.0.0.1:7101');
}

/** Parses the address of a service instance as `host:port`. */
export function instanceAddress(text: string): Address {
  return hostAndPort(text, '10.0.0.5:8080');
}

/** An IPv6 host must be in brackets. */
function hostAndPort(text: string, example: string): Address {
  const parsed = parseAddress(text);
  if (!parsed) throw new InvalidArgumentError(`Expected host:port, such as ${example}${bracketsHint(text)}.`);
  return parsed;
}

/** Splits a list such as `a:1,http://b:2/` into addresses. TLS endpoints keep their `https://` prefix. */
export function endpoints(text: string): string[] {
  return endpointsOf(text);
}

/** Like `endpoints`, but suggests the usual port of another system if a port is missing. */
export function endpointsOf(text: string, usualPort?: number): string[] {
  const list = text
    .split(',')
    .map((part) => part.trim())
    .filter((part) => part !== '');
  if (list.length === 0) throw new InvalidArgumentError('Expected at least one host:port.');
  return list.map((part) => {
    try {
      const endpoint = parseEndpoint(part, usualPort);
      address(endpoint);
      return wantTls(part) ? `https://${endpoint}` : endpoint;
    } catch (error) {
      throw new InvalidArgumentError(`${errorMessage(error)}.`.replace(/\.\.$/, '.'));
    }
  });
}

/** Parses a positive duration such as `500ms`, `10s`, `1.5m` or `1h` into milliseconds. */
export function duration(text: string): number {
  const ms = parseDuration(text);
  if (!ms) throw new InvalidArgumentError(`Expected a duration: ${durationHelp}.`);
  return ms;
}

/** Parses a positive size such as `512MiB` into bytes. */
export function size(text: string): number {
  const bytes = parseSize(text);
  if (!bytes) throw new InvalidArgumentError(`Expected a size: ${sizeHelp}.`);
  return bytes;
}

/** Parses a non-negative integer. */
export function count(text: string): number {
  const value = Number(text);
  if (!/^\d+$/.test(text) || !Number.isSafeInteger(value)) throw new InvalidArgumentError('Expected a whole number.');
  return value;
}

/** Parses a positive integer. */
export function positive(text: string): number {
  const value = count(text);
  if (value === 0) throw new InvalidArgumentError('Expected a whole number greater than 0.');
  return value;
}

export function port(text: string): number {
  const value = Number(text);
  if (!/^\d{1,5}$/.test(text) || value < 1 || value > 65_535)
    throw new InvalidArgumentError('Expected a port from 1 to 65535.');
  return value;
}

/** Collects the values of a repeated `name=value` option. */
export function pair(text: string, previous: Readonly<Record<string, string>> = {}): Record<string, string> {
  const equals = text.indexOf('=');
  if (equals < 1) throw new InvalidArgumentError('Expected name=value.');
  return { ...previous, [text.slice(0, equals)]: text.slice(equals + 1) };
}

/** Collects the values of a repeated option. Each value may also be a comma-separated list. */
export function list(text: string, previous: readonly string[] = []): string[] {
  const items = text.split(',').filter((part) => part !== '');
  // An unset shell variable must not lift a restriction.
  if (items.length === 0) throw new InvalidArgumentError('Expected at least one value.');
  return [...previous, ...items];
}

/** Parses a duration before now (`2d`), a UTC date, or a timestamp with a time zone. */
export function pointInTime(text: string): Date {
  try {
    const ms = parseInstantOrAge(/^\d{4}-\d\d-\d\d$/.test(text) ? `${text}T00:00Z` : text, 'time', Date.now());
    if (ms !== undefined && ms >= 0) return new Date(ms);
  } catch (error) {
    if (!(error instanceof QuorateError)) throw error;
  }
  throw new InvalidArgumentError(
    `Expected a duration (${durationHelp}), or a time such as 2026-03-01, 2026-03-01T09:30Z or "2026-03-01 09:30 Europe/Paris".`,
  );
}
