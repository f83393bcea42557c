/** Sends a member's requests to issuers, within limits on their targets, size and time. */
import type { IncomingMessage } from 'node:http';
import type { CustomFetch } from 'openid-client';
import { limits } from '../../base/limits.js';
import { packageVersion } from '../../base/package.js';
import { DRILL_MESSAGE } from '../../core/model/era.js';
import { type Issuer, isSecureUrl } from '../../core/model/issuer.js';
import { type HttpRequest, requestOfUrl } from '../../probes/http-request.js';
import { TargetPolicy, type TargetRules } from '../../probes/target-policy.js';
import { IssuerError } from '../../validation/issuer-error.js';
import { causeOf, closedEarly, DeliveryError, type Peer } from '../outbound/delivery-error.js';
import type { Environment } from '../outbound/proxy-settings.js';
import { Transport } from '../outbound/transport.js';

export type Destination = Pick<Issuer, 'name' | 'url' | 'ca'>;

export interface IssuerRequest {
  readonly method?: string;
  readonly headers?: Readonly<Record<string, string>>;
  readonly body?: string;
  /** Bypasses any proxy. */
  readonly isDirect?: boolean;
}

export interface IssuerReply {
  readonly status: number;
  readonly headers: IncomingMessage['headers'];
  readonly body: Buffer;
}

const peer: Peer = { name: 'issuer', section: 'issuers', caAdvice: 'use "quorate issuer set --ca-file"' };

export class IssuerRequests {
  private readonly policy: TargetPolicy;
  private readonly open = new Set<AbortController>();

  constructor(
    targets: TargetRules = {},
    private readonly isDrill: () => boolean = () => false,
    private readonly timeoutMs: number = limits.issuerTimeoutMs,
    private readonly environment: Environment = process.env,
  ) {
    // Requests to issuers need a valid certificate, which no metadata service has.
    this.policy = new TargetPolicy(targets, { allowsMetadata: true });
  }

  /**
   * Connections are not reused, and redirects are not followed.
   * @throws IssuerError
   */
  async send(issuer: Destination, url: string, options: IssuerRequest = {}): Promise<IssuerReply> {
    if (this.isDrill()) throw new IssuerError(DRILL_MESSAGE);
    const target = requestOf(checkUrl(issuer, url), options);
    const connection = new AbortController();
    const { signal } = connection;
    const timeout = () => new DeliveryError(`no response within ${this.timeoutMs / 1_000} s`);
    const timer = setTimeout(() => connection.abort(timeout()), this.timeoutMs);
    this.open.add(connection);
    try {
      // No namespace has a space in its name, so issuers get their own share of the host name lookups.
      const transport = new Transport(peer, this.policy, ['all issuers', issuer.name], signal, issuer.ca || undefined);
      return await readReply(await transport.send(target, options.isDirect ? {} : this.environment));
    } catch (thrown) {
      throw thrown instanceof IssuerError ? thrown : new IssuerError(causeOf(signal.reason ?? thrown, peer));
    } finally {
      clearTimeout(timer);
      this.open.delete(connection);
      connection.abort();
    }
  }

  /** Returns the `customFetch` for openid-client, which sends only form bodies. */
  fetchFor(issuer: Destination): CustomFetch {
    return async (url, { method, headers, body }) => {
      const reply = await this.send(issuer, url, { method, headers, body: body?.toString() ?? '' });
      try {
        const pairs = Object.entries(reply.headers).map(([name, value]): [string, string] => [name, String(value)]);
        return new Response(reply.body.length > 0 ? reply.body : null, { status: reply.status, headers: pairs });
      } catch {
        throw new IssuerError('the response is not valid HTTP');
      }
    };
  }

  /** Fails the requests in flight. */
  abort(): void {
    for (const connection of this.open) connection.abort(new DeliveryError(closedEarly));
  }
}

function requestOf(url: URL, { method = 'GET', headers, body = '' }: IssuerRequest): HttpRequest {
  const all = { accept: 'application/json', ...headers };
  const listed = Object.fromEntries(Object.entries(all).map(([name, value]) => [name, [value]]));
  // openid-client names itself, in lowercase.
  return {
    ...requestOfUrl(url, { ...listed, 'user-agent': [], 'User-Agent': [`quorate/${packageVersion()}`] }),
    method,
    body,
  };
}

/** An issuer on another host must not be able to direct members to a plaintext port of their own host. */
export function checkUrl(issuer: Destination, text: string): URL {
  const url = URL.canParse(text) ? new URL(text) : undefined;
  if (!url || url.username || url.password) throw new IssuerError('the URL is not valid');
  if (!isSecureUrl(url) || (url.protocol === 'http:' && !issuer.url.startsWith('http:')))
    throw new IssuerError('the URL does not use HTTPS');
  return url;
}

async function readReply(response: IncomingMessage): Promise<IssuerReply> {
  const chunks: Buffer[] = [];
  let bytes = 0;
  for await (const chunk of response as AsyncIterable<Buffer>) {
    bytes += chunk.length;
    if (bytes > limits.issuerResponseBytes)
      throw new IssuerError(`the response is larger than ${limits.issuerResponseBytes} bytes`);
    chunks.push(chunk);
  }
  return { status: response.statusCode ?? 0, headers: response.headers, body: Buffer.concat(chunks) };
}
