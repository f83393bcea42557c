/** The life of a program that serves one instance: listen, register, drain, finish the requests, and exit. */
import type { Server as HttpServer } from 'node:http';
import { Server as NetServer } from 'node:net';
import type { ServerInterceptor } from '@grpc/grpc-js';
import { setLongTimeout, type Timer } from '../../base/async/timers.js';
import { formatAddress } from '../../base/settings/address.js';
import { errorMessage } from '../../base/thrown.js';
import { invalidArgument, numberAtLeast } from '../checks.js';
import type { Connection } from '../connection/connection.js';
import { cancelled } from '../errors.js';
import { countingInterceptor } from '../grpc/server-interceptor.js';
import type { CallOptions } from '../options.js';
import type { QuorateClient } from '../quorate-client.js';
import type { Registration } from '../registry/registration.js';
import { type ReadyOptions, throwIfAborted, waitFor } from '../waiters.js';
import { warn } from '../warnings.js';
import { HttpTraffic } from './http-traffic.js';
import { OpenSet } from './open-set.js';
import { hostRoutes, type InstanceOptions, type Placement, place } from './placement.js';
import { exitOnSignal, reportReady } from './process.js';
import {
  type GrpcServer,
  isGrpcServer,
  isHttpServer,
  type Listener,
  listenGrpc,
  listenHttp,
  type ServeOptions,
} from './servers.js';

/**
 * Options for `service`. `address`, `port`, `zone` and `version` default to QUORATE_ADDRESS, PORT, QUORATE_ZONE and
 * QUORATE_VERSION. Without those, the address is this host's on the route to the cluster, and the port is 8080. The
 * default ID is made of both.
 */
export interface ServiceOptions extends InstanceOptions {
  /** How long open connections may take to finish after the drain, in milliseconds. Default: 60,000. */
  readonly graceMs?: number | undefined;
}

/** This program as an instance of a service. Created by `quorate.service`. */
export class Service {
  private readonly calls = new OpenSet<object>();
  private counting: ServerInterceptor | undefined;
  private http: HttpTraffic | undefined;
  private listener: Listener | undefined;
  private registered: Registration | undefined;
  private restoreSignals: (() => void) | undefined;
  private starting: Promise<void> | undefined;
  private stopping: Promise<void> | undefined;
  /** Ends the waits of stop(). */
  private readonly hurry = new AbortController();

  /** @internal */
  static async create(
    client: QuorateClient,
    connection: Connection,
    name: string,
    options: ServiceOptions,
  ): Promise<Service> {
    if (typeof options !== 'object' || options === null)
      throw invalidArgument('options', 'an object, such as { port }', options);
    const graceMs = numberAtLeast(0, options.graceMs ?? 60_000, 'graceMs');
    const placement = await place(name, options, process.env, hostRoutes(connection.endpoints.origin.endpoints));
    // `quorate run` has passed the identity, with its own zone, version and metadata.
    if (!placement.isSupervised) connection.consumer.identifyAs(placement.instance);
    return new Service(client, connection, placement, graceMs);
  }

  /** @internal Created by `quorate.service()`. */
  constructor(
    private readonly client: QuorateClient,
    private readonly connection: Connection,
    private readonly placement: Placement,
    private readonly graceMs: number,
  ) {}

  /** The service's full name, such as `prod/web`. */
  get name(): string {
    const { namespace, service } = this.placement.instance;
    return `${namespace}/${service}`;
  }

  /** The instance's ID, such as `10.0.0.5-8080`. */
  get id(): string {
    return this.placement.instance.id;
  }

  /** The address that callers connect to. It is a wildcard for as long as this host has no route to the cluster. */
  get address(): string {
    return (this.registered ?? this.placement).instance.address;
  }

  /** The port that callers connect to. */
  get port(): number {
    return this.placement.instance.port;
  }

  /** Where the server should listen, for `listen()` in Node.js or Fastify. QUORATE_LISTEN overrides it. */
  get listenOptions(): { host: string; port: number } {
    return { ...this.placement.listen };
  }

  /** `listenOptions` as `host:port`, for grpc-js or Nest's `url`. */
  get listenAddress(): string {
    return formatAddress(this.placement.listen);
  }

  /** The instance's registration. It is undefined before the start, and under `quorate run --service`. */
  get registration(): Registration | undefined {
    return this.registered;
  }

  /** Counts a gRPC server's calls. List it first in `interceptors`, in grpc-js's constructor or Nest's `channelOptions`. */
  get interceptor(): ServerInterceptor {
    this.counting ??= countingInterceptor(this.client.config, this.calls);
    return this.counting;
  }

  /**
   * Makes a `node:http`, `node:https` or grpc-js server listen, counts its requests, and does what `start` does. On
   * SIGTERM, SIGINT or SIGUSR2, it calls `stop`, which closes the server, and then exits the process. A second signal,
   * 2 s or more later, skips the waits, except under PM2.
   * @throws the server's error if it cannot listen, or QuorateError if the cluster rejects the instance
   */
  async serve(server: HttpServer | GrpcServer, options?: ServeOptions): Promise<void> {
    if (!isHttpServer(server) && !isGrpcServer(server))
      throw invalidArgument('server', 'a node:http or grpc-js server, such as createServer(app)', server);
    if (isHttpServer(server) && options?.credentials)
      throw new TypeError('the credentials option is for gRPC; for HTTPS, pass a node:https server');
    await this.startOnce(async () => {
      this.restoreSignals = exitOnSignal((signal) => this.stop(undefined, { signal }));
      try {
        this.listener = await this.listen(server, options);
        await this.register(options);
      } catch (error) {
        this.listener?.destroy();
        this.restoreSignals();
        throw error;
      }
    });
  }

  /**
   * Registers the instance, and tells PM2 that the program is ready. Call it once your framework listens. If the cluster
   * is unavailable, it resolves within `timeoutMs` (by default 3 s) and retries in the background. Under
   * `quorate run --service`, it does not register.
   * @param server The framework's HTTP server, whose requests are then counted.
   * @throws QuorateError if the cluster rejects the instance
   */
  async start(server?: NetServer, options?: CallOptions): Promise<void> {
    if (server !== undefined && !(server instanceof NetServer))
      throw invalidArgument('server', "a node:http server, such as Fastify's app.server", server);
    await this.startOnce(() => {
      if (server) this.follow(server);
      return this.register(options);
    });
  }

  /**
   * Drains the instance, tells HTTP callers to stop reusing their connections, calls `close`, and closes the client as
   * orderly. It gives up on open connections after `graceMs`, or once the signal is aborted. It rejects only if `close` does.
   * @param close Closes your framework's server. Without it, `stop` waits for the requests in progress, apart from gRPC streams.
   * @example
   * await service.stop(() => app.close());
   */
  async stop(close?: () => unknown, options?: Pick<ReadyOptions, 'signal'>): Promise<void> {
    if (close !== undefined && typeof close !== 'function')
      throw invalidArgument('close', 'a function, such as () => app.close()', close);
    this.stopping ??= this.shutDown(close);
    if (options?.signal) await waitFor(this.stopping, options).catch(() => this.hurry.abort());
    return this.stopping;
  }

  private get isStopping(): boolean {
    return this.stopping !== undefined;
  }

  private async startOnce(start: () => Promise<void>): Promise<void> {
    if (this.isStopping || this.connection.closed) throw cancelled('the service has stopped, or its client is closed');
    if (this.starting !== undefined)
      throw new Error('the service has already started; call either serve() or start(), once');
    this.starting = start();
    try {
      await this.starting;
    } catch (error) {
      // The program may fix the cause and try again.
      [this.starting, this.listener] = [undefined, undefined];
      throw error;
    }
    if (!this.isStopping) reportReady();
  }

  private listen(server: HttpServer | GrpcServer, options: ServeOptions | undefined): Promise<Listener> {
    const { listen } = this.placement;
    // If the program has never asked for the interceptor, its server cannot have it.
    if (!isHttpServer(server))
      return listenGrpc(server, listen, options?.credentials, this.counting ? undefined : this.interceptor);
    this.follow(server);
    return listenHttp(server, listen);
  }

  private follow(server: NetServer): void {
    if (this.http?.server !== server) this.http = new HttpTraffic(server, this.client.config.requestCounter());
  }

  private async register({ signal, timeoutMs }: CallOptions = {}): Promise<void> {
    throwIfAborted(signal);
    const { instance, isSupervised } = this.placement;
    if (isSupervised || this.isStopping) return;
    this.registered = await this.client.registry.register(instance, { retryInBackground: true, signal, timeoutMs });
  }

  private async shutDown(close: (() => unknown) | undefined): Promise<void> {
    const { signal } = this.hurry;
    let grace: Timer | undefined;
    try {
      await this.starting?.catch(() => {});
      await this.drain(signal);
      grace = setLongTimeout(() => this.hurry.abort(), this.graceMs);
      if (this.http) await until(signal, this.http.endKeepAlive());
      await until(signal, Promise.all([close?.(), this.listener?.close(), close ? undefined : this.finishRequests()]));
    } finally {
      grace?.cancel();
      this.listener?.destroy();
      await this.client.close({ cause: 'orderly' });
      this.restoreSignals?.();
    }
  }

  private async drain(signal: AbortSignal): Promise<void> {
    const { registered } = this;
    // No caller knows an instance that has never been registered.
    if (!registered?.lease) return registered?.close({ timeoutMs: this.connection.tuning.closeMs, signal });
    if (registered.state === 'closed') return;
    await registered.drain({ signal }).catch((error: unknown) => {
      if (signal.aborted) return;
      const fields = { service: this.name, id: this.id, error: errorMessage(error) };
      const message = 'failed to drain the instance; callers may still send requests to it';
      warn(this.connection.log, { code: 'QUORATE_REGISTRATION_LOST', message, fields });
    });
  }

  private finishRequests(): Promise<unknown> {
    return Promise.all([this.calls.ended(), this.http?.responses.ended()]);
  }
}

/** Waits for the work, but only until the signal is aborted. */
async function until(signal: AbortSignal, work: Promise<unknown>): Promise<void> {
  await waitFor(work, { signal }).catch((error: unknown) => {
    if (!signal.aborted) throw error;
  });
}
