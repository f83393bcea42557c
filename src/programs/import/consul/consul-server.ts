/** A client for Consul's HTTP API. The import uses it for the source and for the cluster. */
import { constants } from 'node:buffer';
import { type IncomingMessage, request } from 'node:http';
import { request as secureRequest } from 'node:https';
import type * as z from 'zod';
import { pause } from '../../../base/async/timers.js';
import { errorMessage } from '../../../base/thrown.js';
import { pem } from '../../../client/connection/tls.js';
import { RenewedSecret } from '../../../terminal/connect/renewed-secret.js';
import { CommandError, CommandExit } from '../../../terminal/exit-codes.js';
import { quotaError } from '../quota-error.js';
import { parseWithSchema } from './json.js';
import type { ConsulServers } from './options.js';

const pauseMs = 200;
/** A request may take this much longer than its blocking time. */
const graceMs = 60_000;

export interface ConsulResponse {
  readonly status: number;
  /** X-Consul-Index, or 0. */
  readonly index: number;
  /** True if the server reported that ACLs removed some results. */
  readonly filtered: boolean;
  /**
   * True if the ACL endpoint of a Quorate cluster reported that authentication is enabled and the caller is anonymous.
   */
  readonly anonymous: boolean;
  readonly text: string;
}

interface Request {
  readonly method: 'GET' | 'PUT' | 'POST';
  /** The path after /v1/. */
  readonly path: string;
  readonly body?: Buffer | string;
  readonly waitMs?: number;
  /** If true, a 5xx response is returned instead of retried. */
  readonly acceptsErrors?: boolean;
  readonly signal?: AbortSignal | undefined;
}

/** Parameters of a blocking query, which waits until Consul's index exceeds `index`. */
export interface Blocking {
  readonly index: number;
  readonly waitMs: number;
  readonly signal: AbortSignal;
}

export class ConsulServer {
  private current = 0;
  private readonly secret: RenewedSecret | undefined;

  /**
   * @param role names the server in messages
   * @param timeoutMs how long a request is retried
   */
  constructor(
    readonly role: 'Consul' | 'the cluster',
    private readonly servers: ConsulServers,
    private readonly timeoutMs: number,
  ) {
    this.secret = RenewedSecret.of(servers);
  }

  close(): void {
    this.secret?.close();
  }

  /** Performs a consistent read. A 404 is parsed as null. */
  async get<T>(
    path: string,
    schema: z.ZodType<T>,
    blocking?: Blocking,
  ): Promise<{ readonly found: T; readonly index: number; readonly filtered: boolean }> {
    const query = blocking ? `&index=${blocking.index}&wait=${Math.ceil(blocking.waitMs / 1_000)}s` : '';
    const fullPath = `${path}${path.includes('?') ? '&' : '?'}consistent${query}`;
    const response = await this.send({ ...blocking, method: 'GET', path: fullPath });
    const { status, index, filtered, text } = response;
    // Consul's 404 for missing keys includes an index. Any other 404 must not be mistaken for an empty source.
    const isEmpty = status === 404 && (index > 0 || text === '');
    if (status !== 200 && !isEmpty) throw this.failure(path, response);
    return { found: this.parse(path, isEmpty ? 'null' : text, schema), index, filtered };
  }

  /** Returns undefined if the server denies the request or has no such endpoint. */
  async getIfAllowed<T>(path: string, schema: z.ZodType<T>): Promise<T | undefined> {
    const { status, text } = await this.send({ method: 'GET', path });
    return status === 200 ? this.parse(path, text, schema) : undefined;
  }

  /**
   * Returns the response on success, or if the server rejects this particular content. Throws for any other failure.
   */
  async put(path: string, body: Buffer | string): Promise<ConsulResponse> {
    const response = await this.send({ method: 'PUT', path, body });
    if ([200, 400, 409, 413].includes(response.status)) return response;
    throw this.failure(path, response);
  }

  parse<T>(path: string, text: string, schema: z.ZodType<T>): T {
    return parseWithSchema(
      text,
      schema,
      (reason) => new CommandError(`${this.role} sent an invalid response to ${path}: ${reason}`),
    );
  }

  /** Retries until the status is below 500, so the request must be idempotent. */
  async send(request: Request): Promise<ConsulResponse> {
    const deadline = Date.now() + this.timeoutMs;
    for (;;) {
      try {
        const response = await this.attempt(request);
        if (isDenied(response) && this.secret?.reload()) continue;
        if (response.status !== 429 && (response.status < 500 || request.acceptsErrors)) return response;
        throw new Error(response.text.trim() || `status ${response.status}`);
      } catch (error) {
        request.signal?.throwIfAborted();
        if (error instanceof CommandError) throw error;
        if (Date.now() + pauseMs >= deadline) throw this.unreachable(error);
        this.useNextEndpoint();
        await pause(pauseMs);
      }
    }
  }

  failure(path: string, response: ConsulResponse): CommandError {
    const text = response.text.trim();
    if (isDenied(response) && this.role === 'the cluster')
      return new CommandError(
        `the cluster denied access to ${path} (${text}): log in with --user or --token-file as a user who has the permission`,
        CommandExit.DENIED,
      );
    if (isDenied(response))
      return new CommandError(`Consul denied access to ${path} (${text}): set CONSUL_HTTP_TOKEN`, CommandExit.USAGE);
    const advice = text.includes('HTTPS server') ? ' Write the address as https://host:port.' : '';
    return new CommandError(`${this.role} responded to ${path} with ${response.status}: ${text}${advice}`);
  }

  private useNextEndpoint(): void {
    this.current = (this.current + 1) % this.servers.endpoints.length;
  }

  private unreachable(error: unknown): CommandError {
    const reason = errorMessage(error).trim();
    const { endpoints, tls } = this.servers;
    const advice =
      tls && this.role === 'Consul' && /certificate|alert|socket hang up|ECONNRESET/i.test(reason)
        ? ': check --consul-cacert, --consul-cert, --consul-key and CONSUL_TLS_SERVER_NAME'
        : '';
    return new CommandError(
      `${this.role} does not respond at ${endpoints.join(', ')} (${reason})${advice}`,
      CommandExit.UNAVAILABLE,
    );
  }

  private credential(): Record<string, string> {
    const { secret } = this;
    const { user, headers = {} } = this.servers;
    if (!secret) return headers;
    if (user === undefined) return { authorization: `Bearer ${secret.reveal()}` };
    return { authorization: `Basic ${Buffer.from(`${user}:${secret.reveal()}`).toString('base64')}` };
  }

  private async attempt({ method, path, body = '', waitMs = 0, signal }: Request): Promise<ConsulResponse> {
    const { endpoints, tls, tlsVerification } = this.servers;
    const endpoint = endpoints[this.current] ?? '';
    const headers = { 'content-length': Buffer.byteLength(body), ...this.credential() };
    // Pass the path as an option instead of in a URL, because URL parsing would resolve ".." in the name of a key.
    const options = { method, path: `/v1/${path}`, headers, timeout: waitMs + graceMs, ...(signal && { signal }) };
    const response = await new Promise<IncomingMessage>((resolve, reject) => {
      const files = tls && { ca: pem(tls.ca), cert: pem(tls.cert), key: pem(tls.key) };
      const sent = files
        ? secureRequest(`https://${endpoint}`, { ...options, ...files, ...tlsVerification }, resolve)
        : request(`http://${endpoint}`, options, resolve);
      sent.on('timeout', () => sent.destroy(new Error('request timed out')));
      sent.on('error', reject);
      sent.end(body);
    });
    const text = await this.bodyOf(response, path);
    if (response.headers['x-quorate-reason'] === 'NO_SPACE') throw quotaError(path, text);
    if (response.headers['x-quorate-reason'] === 'QUOTA_EXCEEDED')
      throw new CommandError(`the import stopped at ${path}: ${text}`);
    return {
      status: response.statusCode ?? 0,
      index: Number(response.headers['x-consul-index']) || 0,
      filtered: response.headers['x-consul-results-filtered-by-acls'] === 'true',
      anonymous: response.headers['x-quorate-anonymous'] === 'true',
      text,
    };
  }

  private async bodyOf(response: AsyncIterable<Buffer>, path: string): Promise<string> {
    const chunks: Buffer[] = [];
    let bytes = 0;
    for await (const chunk of response) {
      bytes += chunk.length;
      if (bytes > constants.MAX_STRING_LENGTH)
        throw new CommandError(`${this.role} sent too large a response to ${path}: import in parts with --prefix`);
      chunks.push(chunk);
    }
    return Buffer.concat(chunks).toString();
  }
}

function isDenied({ status }: ConsulResponse): boolean {
  return status === 401 || status === 403;
}

/** Escapes a key or a service name for a path. */
export function pathOf(name: string): string {
  return name.split('/').map(encodeURIComponent).join('/');
}
