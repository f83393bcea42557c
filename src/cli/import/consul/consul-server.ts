/** A cluster that speaks Consul's HTTP API: the one that is copied, and ours. */
import { type IncomingMessage, request } from 'node:http';
import { request as secureRequest } from 'node:https';
import { Secret } from '../../../client/credentials.js';
import type { Servers } from '../../call.js';
import { CommandError, CommandExit } from '../../exit-codes.js';
import { pause } from '../etcd-server.js';
import { quotaError } from '../quota-error.js';

const pauseMs = 200;
/** A read that waits for news may take this much longer than it was told. */
const patienceMs = 60_000;

export interface ConsulAnswer {
  readonly status: number;
  /** Of what was read; 0: there is none. */
  readonly index: number;
  readonly text: string;
}

interface Ask {
  readonly method: 'GET' | 'PUT';
  readonly path: string;
  readonly body?: Buffer | string | undefined;
  readonly waitMs?: number;
  readonly signal?: AbortSignal | undefined;
}

export class ConsulServer {
  private current = 0;
  private readonly secret: Secret | undefined;

  /**
   * @param role what people call it
   * @param timeoutMs how long a call is tried
   */
  constructor(
    readonly role: 'Consul' | 'the cluster',
    private readonly servers: Servers,
    private readonly timeoutMs: number,
    private readonly token?: string,
  ) {
    this.secret = Secret.of(servers);
  }

  /** @param index waits for so long until there is something newer */
  async get<T>(
    path: string,
    index = 0,
    waitMs = 0,
    signal?: AbortSignal,
  ): Promise<{ readonly found: T; readonly index: number }> {
    const joint = path.includes('?') ? '&' : '?';
    const waiting = index > 0 ? `${joint}index=${index}&wait=${Math.ceil(waitMs / 1_000)}s` : '';
    const answer = await this.call({ method: 'GET', path: `${path}${waiting}`, waitMs, signal });
    // Larger than JavaScript's numbers.
    const text = answer.status === 404 ? 'null' : answer.text.replace(/"Flags":(\d+)/g, '"Flags":"$1"');
    return { found: JSON.parse(text) as T, index: answer.index };
  }

  async put(path: string, body: Buffer | string): Promise<void> {
    const { status, text } = await this.call({ method: 'PUT', path, body });
    if (status !== 200) throw new CommandError(`${this.role} refuses ${path}: ${text}`);
  }

  /** Calls until it is answered. What is called must do no harm when it is done twice. */
  private async call(ask: Ask): Promise<ConsulAnswer> {
    const deadline = Date.now() + this.timeoutMs;
    for (;;) {
      try {
        const answer = await this.attempt(ask);
        if (isDenied(answer) && this.secret?.reload()) continue;
        if (answer.status < 500) return this.checked(answer, ask.path);
        throw new Error(answer.text.trim() || `status ${answer.status}`);
      } catch (error) {
        ask.signal?.throwIfAborted();
        if (error instanceof CommandError) throw error;
        if (Date.now() + pauseMs >= deadline) throw this.unreachable(error);
        this.current = (this.current + 1) % this.servers.endpoints.length;
        await pause(pauseMs);
      }
    }
  }

  private checked(answer: ConsulAnswer, path: string): ConsulAnswer {
    const { status, text } = answer;
    if (isDenied(answer) && this.role === 'the cluster')
      throw new CommandError(
        `the cluster does not allow ${path} (${text.trim()}): log in with --user or --token-file, as one who has the rights`,
        CommandExit.DENIED,
      );
    if (isDenied(answer))
      throw new CommandError(
        `${this.role} does not allow ${path} (${text.trim()}): set CONSUL_HTTP_TOKEN`,
        CommandExit.USAGE,
      );
    if (status === 200 || status === 404 || status === 409) return answer;
    throw new CommandError(`${this.role} answers ${path} with ${status}: ${text.trim()}`);
  }

  private unreachable(error: unknown): CommandError {
    const why = error instanceof Error ? error.message : String(error);
    const { endpoints } = this.servers;
    return new CommandError(
      `${this.role} does not answer at ${endpoints.join(', ')} (${why})`,
      CommandExit.UNAVAILABLE,
    );
  }

  private credential(): Record<string, string> {
    const { secret, token } = this;
    const { user } = this.servers;
    if (!secret) return token ? { 'x-consul-token': token } : {};
    if (user === undefined) return { authorization: `Bearer ${secret.reveal()}` };
    return { authorization: `Basic ${Buffer.from(`${user}:${secret.reveal()}`).toString('base64')}` };
  }

  private attempt({ method, path, body = '', waitMs = 0, signal }: Ask): Promise<ConsulAnswer> {
    const { endpoints, tls } = this.servers;
    const endpoint = endpoints[this.current] ?? '';
    const headers = { 'content-length': Buffer.byteLength(body), ...this.credential() };
    const options = { method, headers, timeout: waitMs + patienceMs, ...(signal && { signal }) };
    return new Promise((resolve, reject) => {
      const onResponse = (response: IncomingMessage): void => {
        const chunks: Buffer[] = [];
        response.on('data', (chunk: Buffer) => chunks.push(chunk));
        response.on('error', reject);
        response.on('end', () => {
          const index = Number(response.headers['x-consul-index'] ?? 0);
          const text = Buffer.concat(chunks).toString();
          if (response.headers['x-quorate-reason'] === 'NO_SPACE') reject(quotaError(path, text));
          else resolve({ status: response.statusCode ?? 0, index, text });
        });
      };
      const url = `${endpoint}/v1/${path}`;
      const asked = tls
        ? secureRequest(
            `https://${url}`,
            { ...options, ca: pem(tls.ca), cert: pem(tls.cert), key: pem(tls.key) },
            onResponse,
          )
        : request(`http://${url}`, options, onResponse);
      asked.on('timeout', () => asked.destroy(new Error('no answer in time')));
      asked.on('error', reject);
      asked.end(body);
    });
  }
}

function isDenied({ status }: ConsulAnswer): boolean {
  return status === 401 || status === 403;
}

function pem(text: string | Uint8Array | undefined): Buffer | undefined {
  return text === undefined ? undefined : Buffer.from(text);
}
