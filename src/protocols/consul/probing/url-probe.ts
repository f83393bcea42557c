import { type ClientRequest, type IncomingMessage, request } from 'node:http';
import { request as secureRequest } from 'node:https';
import { isIP } from 'node:net';
import { type ConnectionOptions, checkServerIdentity } from 'node:tls';
import { sharedLookup } from '../../../base/host-lookup.js';
import { limits } from '../../../base/limits.js';
import { type Guard, resultOf, unguarded } from '../../../health/probe.js';
import type { CheckDefinition } from '../../../model/agent-record.js';
import type { AgentProbe, Finding } from './probe.js';

const mostRedirects = 10;
/** Of the body, clients are shown so much. */
const shownBytes = 4 * 1024;
const redirectStatuses = [301, 302, 303, 307, 308];

/** An HTTP check: 200 to 299 passes, 429 warns, and anything else is critical. The output includes the start of the body. */
export class UrlProbe implements AgentProbe {
  constructor(private readonly definition: CheckDefinition & { readonly http: string }) {}

  run(done: (finding: Finding) => void, guard = unguarded): () => void {
    let current: ClientRequest | undefined;
    let over = false;
    const abort = (): void => {
      over = true;
      current?.destroy();
    };
    const finish = (finding: Finding): void => {
      if (over) return;
      abort();
      done(finding);
    };
    const follow = (location: string, base: string, redirects: number): void => {
      if (redirects === mostRedirects) finish(critical(`stopped after ${mostRedirects} redirects`));
      else if (!URL.canParse(location, base)) finish(critical(`redirected to an invalid URL: ${location}`));
      else send(new URL(location, base).href, redirects + 1);
    };
    const send = (url: string, redirects: number): void => {
      // The body of a redirect may never end.
      current?.destroy();
      try {
        const sent = this.request(url);
        let hasResponse = false;
        const fail = (finding: Finding): void => {
          if (sent === current) finish(finding);
        };
        const onResponse = (response: IncomingMessage): void => {
          hasResponse = true;
          const location = this.redirectOf(response);
          if (location === undefined) this.read(url, response, finish, guard);
          else follow(location, url, redirects);
        };
        current = sent;
        sent.on('response', guard(onResponse));
        sent.on(
          'error',
          guard((error: Error) => fail(failure(error))),
        );
        // After a protocol upgrade or a CONNECT, Node closes the connection without an error.
        sent.on(
          'close',
          guard(() => hasResponse || fail(critical('the connection closed without an HTTP response'))),
        );
        sent.end(this.definition.body ?? '');
      } catch (error) {
        // Node throws for an invalid URL, scheme, method or header.
        setImmediate(guard(() => finish(failure(error))));
      }
    };
    send(this.definition.http, 0);
    return abort;
  }

  private request(url: string): ClientRequest {
    const { method = 'GET', header = {}, tlsServerName, tlsSkipVerify } = this.definition;
    const headers = new Map<string, string | string[]>([
      ['user-agent', 'Consul Health Check'],
      ['accept', 'text/plain, text/*, */*'],
    ]);
    // Node does not accept an array for Host.
    for (const [name, values] of Object.entries(header))
      headers.set(name.toLowerCase(), values.length === 1 ? values.join() : [...values]);
    const options = {
      method,
      headers: Object.fromEntries(headers),
      agent: false,
      lookup: sharedLookup,
      maxHeaderSize: limits.healthHeadBytes,
    } as const;
    const target = new URL(url);
    if (target.protocol !== 'https:') return request(target, options);
    return secureRequest(target, {
      ...options,
      rejectUnauthorized: !tlsSkipVerify,
      ...(tlsServerName && identityOptions(tlsServerName)),
    });
  }

  private redirectOf({ statusCode = 0, headers }: IncomingMessage): string | undefined {
    return !this.definition.disableRedirects && redirectStatuses.includes(statusCode) ? headers.location : undefined;
  }

  private read(url: string, response: IncomingMessage, finish: (finding: Finding) => void, guard: Guard): void {
    const { method = 'GET' } = this.definition;
    const { statusCode = 0, statusMessage = '' } = response;
    const status = statusCode >= 200 && statusCode <= 299 ? 'passing' : statusCode === 429 ? 'warning' : 'critical';
    const chunks: Buffer[] = [];
    let bytes = 0;
    const end = guard((): void => {
      const text = Buffer.concat(chunks).subarray(0, shownBytes).toString();
      finish({ status, output: `HTTP ${method} ${url}: ${statusCode} ${statusMessage} Output: ${text}` });
    });
    const onData = (chunk: Buffer): void => {
      chunks.push(chunk);
      bytes += chunk.length;
      if (bytes >= shownBytes) end();
    };
    response.on('data', guard(onData)).on('end', end).on('error', end);
  }
}

/** An IP address is verified against the certificate, but must not be sent as the server name (RFC 6066). */
function identityOptions(name: string): Pick<ConnectionOptions, 'servername' | 'checkServerIdentity'> {
  if (isIP(name) === 0) return { servername: name };
  return { servername: '', checkServerIdentity: (_host, certificate) => checkServerIdentity(name, certificate) };
}

function critical(output: string): Finding {
  return { status: 'critical', output };
}

function failure(error: unknown): Finding {
  const result = resultOf(error);
  if (result.kind === 'unable') return { status: 'unable', output: result.why };
  return critical(result.kind === 'failed' ? result.why : '');
}
