/** An etcd v3 client, used for both the source etcd and the Quorate cluster. It fails over between endpoints. */

import { present } from '../../base/assert.js';
import { pause } from '../../base/async/timers.js';
import { Code } from '../../base/errors.js';
import { Secret } from '../../client/auth/credentials.js';
import type { Closable } from '../../client/connection/connection.js';
import type { CallEnd, SentMetadata } from '../../net/grpc/call-headers.js';
import type { Channel } from '../../net/grpc/channel.js';
import type { Servers } from '../../terminal/call.js';
import { JwtRenewal } from '../../terminal/connect/jwt-renewal.js';
import { openChannel } from '../../terminal/connect/light-transport.js';
import { MessageStream } from '../../terminal/connect/message-stream.js';
import { CommandError, CommandExit } from '../../terminal/exit-codes.js';
import { authService } from '../../wire/proto/gen/etcd.js';
import type { Method } from '../../wire/proto/schema.js';

const pauseMs = 200;
const attemptMs = 5_000;
/** Authentication errors are recognized by their text, because etcd returns most of them as INVALID_ARGUMENT. */
const needsLogin = /^etcdserver: (user name is empty|invalid auth token|revision of auth store is old)/;
const permanentAuthError = /^(etcdserver|auth): (permission denied|authentication failed|too many wrong passwords)/;
/** Maximum logins per request. A role change can invalidate a new etcd token immediately. */
const maxLogins = 3;

const timings = { reconnectStartMs: 100, reconnectCapMs: 1_000, pingMs: 10_000, pingTimeoutMs: 5_000 };
/** etcd's own limit for responses: a page or a watch response may hold many large values. */
const maxResponseBytes = 2 ** 31 - 1;

/** The server rejected a request. Carries the server's status code and message. */
export class RejectionError extends Error {
  override readonly name = 'RejectionError';
  constructor(
    readonly code: number,
    text: string,
  ) {
    super(text);
  }

  /** The requested revision was compacted, or is in the future because the server was restored. */
  get revisionUnavailable(): boolean {
    return this.code === Code.OUT_OF_RANGE && /compacted|future revision/.test(this.message);
  }
}

export class EtcdServer {
  readonly endpoints: readonly string[];
  private readonly channels: readonly Channel[];
  private current = 0;
  private closed = false;
  private readonly user: string | undefined;
  private readonly secret: Secret | undefined;
  private readonly renewal: Closable | undefined;
  /** The credential that has replaced an expiring JWT. */
  private renewed: string | undefined;
  /** The cached authentication metadata for requests. If undefined, the next request logs in. */
  private login: Promise<SentMetadata> | undefined;

  /**
   * @param role names the server in messages: "etcd" or "the cluster"
   * @param timeoutMs how long a request is retried
   * @param loginOptions the flags that supply credentials for this server, for error messages
   * @param headers sent with every request
   */
  constructor(
    readonly role: string,
    { endpoints, tls, ...credentials }: Servers,
    private readonly timeoutMs: number,
    private readonly loginOptions = '--user or --token-file',
    private readonly headers: Readonly<Record<string, string>> = {},
  ) {
    this.user = credentials.user;
    this.secret = Secret.of(credentials);
    this.renewal = JwtRenewal.follow({ endpoints, tls, ...credentials }, (token) => {
      this.renewed = token;
      this.login = undefined;
    });
    this.endpoints = endpoints;
    this.channels = endpoints.map((endpoint) => openChannel(endpoint, tls, timings, maxResponseBytes));
  }

  /**
   * Sends a request and retries until it gets a response, so the request must be idempotent.
   * @throws Refused if the server rejects the request
   * @throws CommandError with UNAVAILABLE if no endpoint responds in time, or DENIED
   */
  async call<Req extends object, Res extends object>(
    method: Method<Req, object, object, Res>,
    message: Req,
    signal?: AbortSignal,
  ): Promise<Res> {
    const deadline = Date.now() + this.timeoutMs;
    const request = method.request.encode(message);
    for (let logins = 1; ; ) {
      try {
        const until = Math.min(deadline, Date.now() + attemptMs);
        return await this.attempt(method, request, await this.loggedIn(until), until);
      } catch (error) {
        const { message: text } = toError(error);
        if (needsLogin.test(text) && logins++ < maxLogins) {
          this.login = undefined;
          continue;
        }
        if (needsLogin.test(text) || permanentAuthError.test(text)) throw this.denied(text);
        if (this.closed || signal?.aborted || !isTransient(error)) throw toError(error);
        if (Date.now() + pauseMs >= deadline) throw this.unreachable(error);
        this.failOver();
        await pause(pauseMs);
      }
    }
  }

  /** Opens a stream. If it fails, call failOver(), because the token may have expired. */
  async stream<Req extends object, Res extends object>(
    method: Method<Req, object, object, Res>,
  ): Promise<MessageStream<Req, Res>> {
    const metadata = await this.loggedIn(Date.now() + attemptMs);
    // Canceling emits an error, even if the caller is no longer listening.
    return new MessageStream(this.channel, method, { metadata }).on('error', () => {});
  }

  /** Switches to the next endpoint. The next request logs in there. */
  failOver(): void {
    this.login = undefined;
    this.current = (this.current + 1) % this.channels.length;
  }

  close(): void {
    this.closed = true;
    this.renewal?.close();
    for (const channel of this.channels) channel.close();
  }

  private get channel(): Channel {
    return present(this.channels[this.current], 'there is an endpoint');
  }

  private loggedIn(deadline: number): Promise<SentMetadata> {
    this.login ??= this.token(deadline).then(
      (token) => this.metadata(token),
      (error: unknown) => {
        this.login = undefined;
        const { message } = toError(error);
        if (message === 'etcdserver: authentication is not enabled') return this.metadata();
        throw permanentAuthError.test(message) ? this.denied(message) : error;
      },
    );
    return this.login;
  }

  private metadata(token?: string): SentMetadata {
    return token ? { ...this.headers, token } : this.headers;
  }

  private async token(deadline: number): Promise<string | undefined> {
    const { user, secret } = this;
    secret?.reload();
    if (user === undefined) return this.renewed ?? secret?.reveal();
    const { authenticate } = authService;
    const request = authenticate.request.encode({ name: user, password: secret?.reveal() });
    return (await this.attempt(authenticate, request, this.metadata(), deadline)).token;
  }

  private denied(text: string): CommandError {
    return new CommandError(
      `${this.role} denied access (${text}): log in with ${this.loginOptions} as a user who has the permission`,
      CommandExit.DENIED,
    );
  }

  private attempt<Req extends object, Res extends object>(
    method: Method<Req, object, object, Res>,
    request: Buffer,
    metadata: SentMetadata,
    deadline: number,
  ): Promise<Res> {
    return new Promise((resolve, reject) => {
      new MessageStream(this.channel, method, { metadata, timeoutMs: Math.max(1, deadline - Date.now()) })
        .send(request)
        .unaryResponse((failure, response) => (response ? resolve(response) : reject(toError(failure))));
    });
  }

  private unreachable(error: unknown): CommandError {
    const cause = toError(error).message;
    return new CommandError(
      `${this.role} does not respond at ${this.endpoints.join(', ')} (${cause})`,
      CommandExit.UNAVAILABLE,
    );
  }
}

function isTransient(error: unknown): boolean {
  if (!(error instanceof RejectionError)) return false;
  return error.code === Code.UNAVAILABLE || error.code === Code.DEADLINE_EXCEEDED;
}

/** Converts a failed gRPC status to a Refused error. Other errors pass through unchanged. */
export function toError(error: unknown): Error {
  if (isCallEnd(error)) return new RejectionError(error.code, error.details);
  return error instanceof Error ? error : new Error(String(error));
}

function isCallEnd(error: unknown): error is CallEnd {
  return typeof error === 'object' && error !== null && 'code' in error && 'details' in error && 'metadata' in error;
}
