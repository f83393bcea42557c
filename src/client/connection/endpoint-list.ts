/** Parses endpoints: `host:port`, `https://host:port`, and unambiguous variants such as `http://host:port/`. */
import { QuorateError } from '../../base/errors.js';
import { bracketsHint } from '../../base/settings/address.js';
import { invalidArgument, list, text } from '../checks.js';

/** The cluster that `quorate up` starts. */
export const defaultEndpoints = ['127.0.0.1:7101', '127.0.0.1:7102', '127.0.0.1:7103'];

export function endpointsFromEnvironment(): readonly string[] | string {
  return process.env.QUORATE_ENDPOINTS?.trim() || defaultEndpoints;
}

/**
 * Splits, validates and deduplicates endpoints.
 * @throws QuorateError INVALID_FIELD
 * @throws TypeError if the argument is neither a string nor an array of strings
 */
export function parseEndpoints(endpoints: readonly string[] | string): string[] {
  if (endpoints === undefined || endpoints === null)
    throw invalidArgument('endpoints', 'the host:port of a member', endpoints);
  const given = typeof endpoints === 'string' ? endpoints.split(',') : list(endpoints, 'endpoints');
  const named = given.map((endpoint, i) => text(endpoint, `endpoints[${i}]`).trim()).filter((each) => each !== '');
  if (named.length === 0) throw new QuorateError('INVALID_FIELD', 'endpoints is empty');
  return [...new Set(named.map((each) => parseEndpoint(each)))];
}

/** Returns true if any endpoint uses https://. TLS is then used for all of them. */
export function wantTls(endpoints: readonly string[] | string): boolean {
  const given = typeof endpoints === 'string' ? endpoints.split(',') : endpoints;
  return given.some((endpoint) => /^\s*https:/i.test(endpoint));
}

/**
 * @param usualPort The port to suggest if it is missing.
 * @throws QuorateError INVALID_FIELD with a message that suggests a fix
 */
export function parseEndpoint(given: string, usualPort = 7101): string {
  const [, scheme = '', rest = ''] = /^(?:([a-z][a-z0-9+.-]*):\/\/)?(.*)$/is.exec(given.trim()) ?? [];
  const address = rest.replace(/\/+$/, '');
  const isKnown = /^(https?)?$/i.test(scheme);
  const port = Number(/^(?:\[[0-9A-Fa-f:.]+\]|[^\s:/[\]]+):(\d{1,5})$/.exec(address)?.[1]);
  if (isKnown && port >= 1 && port <= 65_535) return address;
  // Hide any password in the URL.
  const shown = given.trim().replace(/\/\/[^/]*@/, '//…@');
  throw new QuorateError(
    'INVALID_FIELD',
    `endpoint '${shown}' is not host:port${isKnown ? hintFor(address, usualPort) : `: remove the ${scheme}://`}`,
  );
}

/** Returns a hint for fixing an invalid address. */
function hintFor(address: string, usualPort: number): string {
  if (address.includes('/')) return ': remove the path';
  return /^(?:\[[0-9A-Fa-f:.]+\]|[^\s:[\]]+)$/.test(address)
    ? `: add a port, as in ${address}:${usualPort}`
    : bracketsHint(address);
}
