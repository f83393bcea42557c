import { type ClientRequest, type IncomingMessage, request } from 'node:http';
import { request as secureRequest } from 'node:https';
import { sharedLookup } from '../../../base/host-lookup.js';
import { limits } from '../../../base/limits.js';
import { resultOf } from '../../../health/probe.js';
import type { CheckDefinition } from '../../../model/agent-record.js';
import type { AgentProbe, Finding } from './probe.js';

const mostRedirects = 10;
/** Of the body, clients are shown so much. */
const shownBytes = 4 * 1024;

/** A request to whatever URL: passes with 200 to 299, warns with 429. Its answer begins the output. */
export class UrlProbe implements AgentProbe {
  constructor(private readonly definition: CheckDefinition & { readonly http: string }) {}

  run(done: (finding: Finding) => void): () => void {
    let current: ClientRequest | undefined;
    let over = false;
    const finish = (finding: Finding): void => {
      if (!over) done(finding);
      over = true;
      current?.destroy();
    };
    const ask = (url: string, redirects: number): void => {
      try {
        current = this.ask(url, (response) => {
          const next = this.next(url, response);
          if (next === undefined) this.read(url, response, finish);
          else if (redirects < mostRedirects) {
            response.resume();
            ask(next, redirects + 1);
          } else finish({ status: 'critical', output: `stopped after ${mostRedirects} redirects` });
        });
        current.on('error', (error) => finish(failure(error)));
      } catch (error) {
        setImmediate(() => finish(failure(error)));
      }
    };
    ask(this.definition.http, 0);
    return () => {
      over = true;
      current?.destroy();
    };
  }

  private ask(url: string, onResponse: (response: IncomingMessage) => void): ClientRequest {
    const { method = 'GET', header = {}, body = '', tlsServerName, tlsSkipVerify } = this.definition;
    const headers: Record<string, string | string[]> = {
      'user-agent': 'Consul Health Check',
      accept: 'text/plain, text/*, */*',
    };
    for (const [name, values] of Object.entries(header)) headers[name.toLowerCase()] = [...values];
    const options = {
      method,
      headers,
      agent: false,
      lookup: sharedLookup,
      maxHeaderSize: limits.healthHeadBytes,
    } as const;
    const secure = {
      ...options,
      rejectUnauthorized: !tlsSkipVerify,
      ...(tlsServerName && { servername: tlsServerName }),
    };
    const asked = url.startsWith('https:') ? secureRequest(url, secure, onResponse) : request(url, options, onResponse);
    asked.end(body);
    return asked;
  }

  private next(url: string, { statusCode = 0, headers }: IncomingMessage): string | undefined {
    const { location } = headers;
    if (this.definition.disableRedirects || location === undefined || ![301, 302, 303, 307, 308].includes(statusCode))
      return undefined;
    return new URL(location, url).href;
  }

  private read(url: string, response: IncomingMessage, finish: (finding: Finding) => void): void {
    const { method = 'GET' } = this.definition;
    const { statusCode = 0, statusMessage = '' } = response;
    const status = statusCode >= 200 && statusCode <= 299 ? 'passing' : statusCode === 429 ? 'warning' : 'critical';
    const chunks: Buffer[] = [];
    let bytes = 0;
    const end = (): void => {
      const text = Buffer.concat(chunks).subarray(0, shownBytes).toString();
      finish({ status, output: `HTTP ${method} ${url}: ${statusCode} ${statusMessage} Output: ${text}` });
    };
    response.on('data', (chunk: Buffer) => {
      chunks.push(chunk);
      bytes += chunk.length;
      if (bytes >= shownBytes) end();
    });
    response.on('end', end).on('error', end);
  }
}

function failure(error: unknown): Finding {
  const result = resultOf(error);
  if (result.kind === 'unable') return { status: 'unable', output: result.why };
  return { status: 'critical', output: result.kind === 'failed' ? result.why : '' };
}
