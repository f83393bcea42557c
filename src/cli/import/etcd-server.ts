/** A cluster that speaks etcd's protocol: the one that is copied, and ours. Calls move on to the next endpoint when one does not answer. */
import { type ChannelOptions, Client, type ClientDuplexStream, Metadata, type ServiceError } from '@grpc/grpc-js';
import { Code } from '../../base/errors.js';
import { Secret } from '../../client/credentials.js';
import { secureChannel } from '../../client/grpc-js-transport.js';
import { authService } from '../../proto/gen/etcd.js';
import type { Method } from '../../proto/schema.js';
import type { Servers } from '../call.js';
import { CommandError, CommandExit } from '../exit-codes.js';

const pauseMs = 200;
const attemptMs = 5_000;
/** etcd says most of these as INVALID_ARGUMENT, so only the text tells. */
const needsLogin = /^etcdserver: (user name is empty|invalid auth token|revision of auth store is old)/;
const isRefusedForGood = /^(etcdserver|auth): (permission denied|authentication failed|too many wrong passwords)/;
/** For one call. A token of etcd's may be void again at once, when somebody changes a role. */
const mostLogins = 3;

const clientOptions: ChannelOptions = {
  'grpc.max_receive_message_length': -1,
  'grpc.enable_retries': 0,
  'grpc.enable_http_proxy': 0,
  'grpc.initial_reconnect_backoff_ms': 100,
  'grpc.max_reconnect_backoff_ms': 1_000,
  'grpc.keepalive_time_ms': 10_000,
  'grpc.keepalive_timeout_ms': 5_000,
};

/** A call was refused, with the code and the text of the server. */
export class Refused extends Error {
  override readonly name = 'Refused';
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
  private readonly clients: readonly Client[];
  private current = 0;
  private closed = false;
  private readonly user: string | undefined;
  private readonly secret: Secret | undefined;
  /** What calls show; undefined: the next one logs in. */
  private login: Promise<Metadata> | undefined;

  /**
   * @param role what people call it: "the etcd", "the cluster"
   * @param timeoutMs how long a call is tried
   * @param loginOptions by which people say who they are there
   * @param headers sent with every call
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
    this.endpoints = endpoints;
    this.clients = endpoints.map((endpoint) => {
      const security = secureChannel(endpoint, tls);
      return new Client(endpoint, security.credentials, { ...security.options, ...clientOptions });
    });
  }

  /**
   * Calls until it is answered: what is called must do no harm when it is done twice. `retried` of the answer: an earlier try may have been done.
   * @throws Refused; CommandError UNAVAILABLE when nobody answers in time, DENIED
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
        const { message: text } = refusal(error);
        if (needsLogin.test(text) && logins++ < mostLogins) {
          this.login = undefined;
          continue;
        }
        if (needsLogin.test(text) || isRefusedForGood.test(text)) throw this.denied(text);
        if (this.closed || signal?.aborted || !isTransient(error)) throw refusal(error);
        if (Date.now() + pauseMs >= deadline) throw this.unreachable(error);
        this.moveOn();
        await pause(pauseMs);
      }
    }
  }

  /** After it has failed, call moveOn(): its token may have ended. */
  async stream<Req extends object, Res extends object>(
    method: Method<Req, object, object, Res>,
  ): Promise<ClientDuplexStream<Req, Res>> {
    const metadata = await this.loggedIn(Date.now() + attemptMs);
    return this.client.makeBidiStreamRequest(method.path, method.request.encode, method.response.decode, metadata);
  }

  /** The next call asks another member, and logs in there. */
  moveOn(): void {
    this.login = undefined;
    this.current = (this.current + 1) % this.clients.length;
  }

  close(): void {
    this.closed = true;
    for (const client of this.clients) client.close();
  }

  private get client(): Client {
    const client = this.clients[this.current];
    if (!client) throw new Error('there is an endpoint');
    return client;
  }

  private loggedIn(deadline: number): Promise<Metadata> {
    this.login ??= this.token(deadline).then(
      (token) => this.metadata(token),
      (error: unknown) => {
        this.login = undefined;
        const { message } = refusal(error);
        if (message === 'etcdserver: authentication is not enabled') return this.metadata();
        throw isRefusedForGood.test(message) ? this.denied(message) : error;
      },
    );
    return this.login;
  }

  private metadata(token?: string): Metadata {
    return Metadata.fromHttp2Headers({ ...this.headers, ...(token ? { token } : {}) });
  }

  private async token(deadline: number): Promise<string | undefined> {
    const { user, secret } = this;
    secret?.reload();
    if (user === undefined) return secret?.reveal();
    const { authenticate } = authService;
    const request = authenticate.request.encode({ name: user, password: secret?.reveal() });
    return (await this.attempt(authenticate, request, this.metadata(), deadline)).token;
  }

  private denied(text: string): CommandError {
    return new CommandError(
      `${this.role} does not allow it (${text}): log in with ${this.loginOptions}, as one who has the rights`,
      CommandExit.DENIED,
    );
  }

  private attempt<Res extends object>(
    { path, response }: Method<never, object, object, Res>,
    request: Buffer,
    metadata: Metadata,
    deadline: number,
  ): Promise<Res> {
    return new Promise((resolve, reject) => {
      const done = (error: ServiceError | null, answer?: Res) => {
        if (answer === undefined) reject(error);
        else resolve(answer);
      };
      this.client.makeUnaryRequest(path, asIs, response.decode, request, metadata, { deadline }, done);
    });
  }

  private unreachable(error: unknown): CommandError {
    const { message } = refusal(error);
    const [, cause = message] = /Last error: (?:Error: )?(.+?)(?:\. Resolution note|$)/.exec(message) ?? [];
    return new CommandError(
      `${this.role} does not answer at ${this.endpoints.join(', ')} (${cause})`,
      CommandExit.UNAVAILABLE,
    );
  }
}

const asIs = (bytes: Buffer): Buffer => bytes;

export function pause(ms: number, signal?: AbortSignal): Promise<void> {
  return new Promise((resolve) => {
    const timer = setTimeout(done, ms);
    function done() {
      clearTimeout(timer);
      signal?.removeEventListener('abort', done);
      resolve();
    }
    signal?.addEventListener('abort', done, { once: true });
  });
}

function isTransient(error: unknown): boolean {
  if (!isServiceError(error)) return false;
  return error.code === Code.UNAVAILABLE || error.code === Code.DEADLINE_EXCEEDED;
}

/** What the server said; anything else stays what it is. */
export function refusal(error: unknown): Error {
  if (isServiceError(error)) return new Refused(error.code, error.details);
  return error instanceof Error ? error : new Error(String(error));
}

function isServiceError(error: unknown): error is ServiceError {
  return error instanceof Error && 'code' in error && 'details' in error && 'metadata' in error;
}
