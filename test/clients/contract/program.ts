/** A running test program. It reads commands from standard input, and prints a reply to each, as lines of JSON. */
import assert from 'node:assert/strict';
import type { ChildProcess } from 'node:child_process';
import { createInterface } from 'node:readline';
import { collect, hasEnded, launch } from '../../compat/processes.js';
import { expectSoon } from './expectations.js';
import { type RequestOptions, requestOverHttp1, requestOverHttp2 } from './request.js';

interface Named {
  /** A document or a service, as `namespace/name`. */
  readonly name: string;
}

export interface ClientOptions {
  /** Gives the client an instance of this service, which the environment describes. */
  readonly service?: string;
  /** The instance's ID. It also gets the weight 7, and the metadata `tier=gold`. */
  readonly id?: string;
  /** With `id`, replaces the weight 7. */
  readonly weight?: number;
  readonly endpoints?: readonly string[];
  readonly token?: string;
  readonly cacheDir?: string;
  readonly graceMs?: number;
}

/**
 * The program closes its client as `orderly`, after a `failure`, or with a plain `close`. Or it ends with an `uncaught`
 * exception, a failing exit `status`, or a `return` from its main function.
 */
export type Ending = 'orderly' | 'failure' | 'close' | 'uncaught' | 'status' | 'return';

export interface Commands {
  /** Creates the client that later commands use. */
  connect(options: ClientOptions): void;
  /** Returns the ID of the instance that the program has passed to the client. */
  id(): string;
  register(): void;
  /** Returns the first value. The parser rejects a text that starts with "invalid". */
  watch(document: Named & { readonly file?: string }): string;
  value(document: Named): string;
  unwatch(document: Named): void;
  /** Adds a listener. It fails for the value "unusable", and waits for `resume` for the value "slow". */
  listen(document: Named): void;
  unlisten(): void;
  resume(): void;
  /** Returns the document's value at each call of the listener. */
  heard(): string[];
  /** Returns the listener's argument at the end of each call that did not fail. */
  finished(): string[];
  /** Follows a service without waiting for its instances. Until the next `follow`, its picks reuse that handle. */
  follow(service: Named): void;
  /** Returns instance IDs. */
  pick(service: Named & { readonly times: number }): string[];
  /** Sends one request in the way that the variable CALLER names. Returns the body, or fails unless the status is 200. */
  call(service: Named & { readonly path: string; readonly timeoutMs: number }): string;
  count(counts: { readonly calls: number; readonly errors: number }): void;
  /**
   * Starts one of the library's `servers`. Its handler logs "handling QUERY", waits for the parameter `ms`, and responds
   * with the parameter `status`. The parameter `mode` changes that:
   * - `throw` fails before the response, and `break` in the middle of its body.
   * - `stream` responds at once, and sends a body for `ms`.
   * - `wait` returns without a response when the caller disconnects, in servers that tell a handler so.
   * - `read` reads the request's body in those servers, and then fails.
   * - `decode` first reads a JSON value from the body, and need not look for the body's end.
   */
  serve(options: { readonly server: string }): void;
  drain(): void;
  close(options: { readonly timeoutMs?: number }): void;
  /** Returns the library's threads, goroutines or event loop handles. */
  threads(): string[];
  end(options: { readonly how: Ending }): void;
}

/** An error that the library has returned to the program. */
export class LibraryError extends Error {
  constructor(
    message: string,
    readonly reason: string,
  ) {
    super(message);
  }
}

export class Program {
  readonly child: ChildProcess;
  readonly log: () => string;
  readonly port: number;
  isHttp2 = false;
  private readonly replies: AsyncIterator<string>;

  constructor(command: readonly string[], cwd: string, env: NodeJS.ProcessEnv) {
    // Do not inherit proxy or QUORATE_* variables, which could send requests elsewhere.
    const { PATH, HOME, NODE_COMPILE_CACHE } = process.env;
    this.child = launch(command, { cwd, env: { PATH, HOME, NODE_COMPILE_CACHE, ...env } });
    assert.ok(this.child.stdout, 'the program has no pipe');
    this.port = Number(env.PORT);
    this.log = collect(this.child.stderr);
    this.replies = createInterface(this.child.stdout)[Symbol.asyncIterator]();
    this.child.stdin?.on('error', () => {});
  }

  /** The default ID of its instance. */
  get id(): string {
    return `127.0.0.1-${this.port}`;
  }

  /** @throws LibraryError */
  async run<Name extends keyof Commands>(
    command: Name,
    ...[input]: Parameters<Commands[Name]>
  ): Promise<ReturnType<Commands[Name]>> {
    this.send(command, input);
    const { done, value } = await this.replies.next();
    if (done) throw new Error(`the program exited during "${command}"`);
    const { result, error, reason } = JSON.parse(value);
    if (error !== undefined) throw new LibraryError(error, reason);
    return result;
  }

  /** Returns the distinct IDs of several picks, sorted. */
  async picks(name: string): Promise<string[]> {
    return [...new Set(await this.run('pick', { name, times: 12 }))].sort();
  }

  /** Returns the body of the response, or "failed". */
  call(name: string, path = '/', timeoutMs = 30_000): Promise<string> {
    return this.run('call', { name, path, timeoutMs }).catch((error) => {
      if (error instanceof LibraryError) return 'failed';
      throw error;
    });
  }

  /** Sends a request to the program's server. Returns the status, or 0 without a response. */
  request(path: string, options: RequestOptions = {}): Promise<number> {
    return (this.isHttp2 ? requestOverHttp2 : requestOverHttp1)(this.port, path, options);
  }

  untilValue(name: string, expected: string): Promise<void> {
    return expectSoon(async () => assert.equal(await this.run('value', { name }), expected));
  }

  untilPicks(name: string, expected: readonly string[]): Promise<void> {
    return expectSoon(async () => assert.deepEqual(await this.picks(name), expected));
  }

  untilLogged(pattern: RegExp): Promise<void> {
    return expectSoon(() => assert.ok(pattern.test(this.log()), `the program has not logged ${pattern}`));
  }

  /** Waits for the exit, and returns its code. */
  async end(how: Ending | `SIG${'TERM' | 'INT' | 'KILL'}`): Promise<number | null> {
    if (how === 'SIGTERM' || how === 'SIGINT' || how === 'SIGKILL') this.child.kill(how);
    else this.send('end', { how });
    if (!hasEnded(this.child)) await new Promise((resolve) => this.child.once('exit', resolve));
    return this.child.exitCode;
  }

  private send(command: keyof Commands, input: object | undefined): void {
    this.child.stdin?.write(`${JSON.stringify({ command, ...input })}\n`);
  }
}
