import { createHash } from 'node:crypto';
import { asBuffer } from '../../../base/bytes.js';
import type { HttpResponse } from '../../../server/http/http-call.js';
import type { QueryResult } from '../queries/blocking.js';
import { indented } from './json-text.js';

/** The options that can differ between responses to the same query. */
export interface ResponseFormat {
  readonly isPretty: boolean;
  /** The X-Consul-Effective-Consistency header, or undefined if the endpoint does not send it. */
  readonly consistency: string | undefined;
}

/**
 * A compact identity of a response. A waiting blocking query keeps this instead of the whole response, to detect
 * changes with little memory.
 */
export interface Fingerprint {
  readonly text: string;
}

/** The minimum length of a response body that is hashed. Shorter bodies are compared directly, which is faster. */
const minHashedLength = 1024;

/** A query result that is fingerprinted and encoded only once, however many clients receive it. */
export class EncodedResponse {
  private readonly encodings = new Map<string, HttpResponse>();
  private known: Fingerprint | undefined;

  constructor(readonly found: QueryResult) {}

  get fingerprint(): Fingerprint {
    this.known ??= fingerprintOf(this.found);
    return this.known;
  }

  differsFrom(earlier: Fingerprint): boolean {
    return earlier.text !== this.fingerprint.text;
  }

  /** @param ageMs the time since the member last heard from a leader, if the result may be that old */
  encodeAs(form: ResponseFormat, knowsLeader: boolean, ageMs = 0): HttpResponse {
    const key = `${form.isPretty} ${form.consistency} ${knowsLeader}`;
    const response = this.encodings.get(key) ?? encoded(this.found, form, knowsLeader);
    this.encodings.set(key, response);
    if (ageMs === 0 || this.found.contentHash !== undefined) return response;
    return { ...response, headers: { ...response.headers, 'x-consul-lastcontact': String(ageMs) } };
  }
}

function encoded(found: QueryResult, { isPretty, consistency }: ResponseFormat, knowsLeader: boolean): HttpResponse {
  const { index, contentHash, body, status = 200 } = found;
  const isJson = found.isJson ?? (typeof body === 'string' && status === 200);
  const headers = {
    ...(isJson && { 'content-type': 'application/json' }),
    ...(contentHash === undefined
      ? {
          'x-consul-index': String(Math.max(1, index)),
          'x-consul-knownleader': String(knowsLeader),
          'x-consul-lastcontact': '0',
        }
      : { 'x-consul-contenthash': contentHash }),
    ...(consistency !== undefined && { 'x-consul-effective-consistency': consistency }),
    ...found.headers,
  };
  const shown = isJson && isPretty && typeof body === 'string' ? indented(body) : body;
  return { status, headers, body: typeof shown === 'string' ? Buffer.from(shown) : shown };
}

function fingerprintOf({ status = 200, body }: QueryResult): Fingerprint {
  if (typeof body === 'string' && body.length < minHashedLength) return { text: `${status}=${body}` };
  if (body instanceof Uint8Array && body.length < minHashedLength)
    return { text: `${status}=${asBuffer(body).toString('latin1')}` };
  const parts = typeof body === 'string' || body instanceof Uint8Array ? [body] : body;
  const hash = createHash('sha256');
  for (const part of parts) hash.update(part);
  return { text: `${status}#${hash.digest('base64')}` };
}
