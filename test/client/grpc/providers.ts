/** Service providers and call helpers for the gRPC channel tests. */
import { once } from 'node:events';
import { createServer, type Server as Listener, type Socket } from 'node:net';
import {
  Client,
  credentials,
  Metadata,
  Server,
  ServerCredentials,
  type ServiceError,
  type sendUnaryData,
} from '@grpc/grpc-js';
import {
  type GetServiceRequest,
  type GetServiceResponseIn,
  type InstanceIn,
  registryService,
  type ServiceSettingsIn,
  type WatchRegistryResponseIn,
} from '../../../src/wire/proto/gen/quorate.js';
import { FakeCluster, type FakeStream } from '../fake-server.js';

const path = '/test.Echo/Say';
const asIs = (bytes: Buffer): Buffer => bytes;

/** A gRPC server that answers every call with its own name. */
export class Provider {
  calls = 0;
  /** If set, handles calls instead of the default response. */
  instead: ((done: sendUnaryData<Buffer>) => void) | undefined;
  private server = new Server();
  private listener: Listener | undefined;
  private readonly sockets = new Set<Socket>();
  port = 0;

  private constructor(readonly name: string) {}

  static async start(name: string): Promise<Provider> {
    const provider = new Provider(name);
    await provider.listen();
    return provider;
  }

  /** Starts the server, or restarts it on the same port. */
  async listen(): Promise<void> {
    this.server = new Server();
    this.server.register<Buffer, Buffer>(
      path,
      (_call: unknown, done: sendUnaryData<Buffer>) => {
        this.calls++;
        if (this.instead) this.instead(done);
        else done(null, Buffer.from(this.name));
      },
      asIs,
      asIs,
      'unary',
    );
    const injector = this.server.createConnectionInjector(ServerCredentials.createInsecure());
    const listener = createServer((socket) => {
      this.sockets.add(socket);
      socket.once('close', () => this.sockets.delete(socket));
      injector.injectConnection(socket);
    });
    this.listener = listener;
    listener.listen(this.port, '127.0.0.1');
    await once(listener, 'listening');
    const address = listener.address();
    this.port = typeof address === 'object' && address ? address.port : 0;
  }

  /** Drops all connections abruptly, as if the process were killed. */
  kill(): void {
    this.listener?.close();
    for (const socket of this.sockets) socket.destroy();
    this.server.forceShutdown();
  }

  /** Shuts down gracefully after in-flight calls finish. */
  stop(): Promise<void> {
    this.listener?.close();
    return new Promise((resolve) => this.server.tryShutdown(() => resolve()));
  }
}

/** One service in a fake registry, with real providers. */
export class FakeService {
  readonly providers: Provider[] = [];
  readonly streams: FakeStream<WatchRegistryResponseIn>[] = [];
  readonly instances = new Map<string, InstanceIn>();
  /** The load balancing policy in the service settings. If undefined, reading the settings fails. */
  policy: string | undefined;
  private settings: ServiceSettingsIn | undefined;
  private revision = 10;
  private readonly channels: Client[] = [];

  private constructor(readonly cluster: FakeCluster) {}

  static async start(): Promise<FakeService> {
    const service = new FakeService(await FakeCluster.start(1));
    service.serve();
    return service;
  }

  serve(): void {
    this.cluster.member(0).onStream(registryService.watch, (_request, stream: FakeStream<WatchRegistryResponseIn>) => {
      this.streams.push(stream);
      if (this.settings) stream.send({ settings: this.settings });
      stream.send({ header: { revision: this.revision }, snapshot: { instances: [...this.instances.values()] } });
    });
    this.cluster.member(0).onUnary<GetServiceRequest, GetServiceResponseIn>(registryService.getService, (_, call) => {
      if (this.policy === undefined) call.reject('NO_QUORUM');
      else call.respond({ settings: { policy: this.policy } });
    });
  }

  /** Pushes service settings to all current and future watches. */
  configure(settings: ServiceSettingsIn): void {
    this.settings = settings;
    for (const stream of this.streams) stream.send({ settings });
  }

  /** Starts providers and adds them to the registry. */
  async provide(names: readonly string[], more: InstanceIn = {}): Promise<Provider[]> {
    const started = await Promise.all(names.map((name) => Provider.start(name)));
    this.providers.push(...started);
    for (const provider of started) this.list(provider, more);
    return started;
  }

  /** Adds a provider to the registry or updates its entry. */
  list(provider: Provider, more: InstanceIn = {}): void {
    this.revision++;
    const instance: InstanceIn = {
      namespace: 'prod',
      service: 'echo',
      id: provider.name,
      address: '127.0.0.1',
      port: provider.port,
      weight: 100,
      status: 1,
      health: 1,
      createRevision: this.revision,
      revision: this.revision,
      ...more,
    };
    this.instances.set(provider.name, instance);
    this.send({ updated: [instance] });
  }

  unlist(provider: Provider): void {
    this.revision++;
    this.instances.delete(provider.name);
    this.send({ removed: [{ namespace: 'prod', service: 'echo', id: provider.name }] });
  }

  private send(changes: WatchRegistryResponseIn['changes']): void {
    for (const stream of this.streams) stream.send({ header: { revision: this.revision }, changes });
  }

  /**
   * Opens a channel to the service.
   * @param members the endpoints; if empty, the client passed to useClient() is used
   */
  channel(query = '', options: Record<string, unknown> = {}, members: string = this.cluster.member(0).address): Client {
    const target = `quorate://${members}/echo?namespace=prod${query}`;
    const client = new Client(target, credentials.createInsecure(), {
      'grpc.enable_channelz': 0,
      'grpc.initial_reconnect_backoff_ms': 20,
      'grpc.max_reconnect_backoff_ms': 50,
      ...options,
    });
    this.channels.push(client);
    return client;
  }

  async stop(): Promise<void> {
    for (const channel of this.channels) channel.close();
    for (const provider of this.providers) provider.kill();
    await this.cluster.stop();
  }
}

/** Makes one call and returns the name of the provider that responded. */
export function call(
  client: Client,
  headers: Record<string, string> = {},
  timeoutMs = 30_000,
  metadata = new Metadata(),
): Promise<string> {
  for (const [key, value] of Object.entries(headers)) metadata.set(key, value);
  return new Promise((resolve, reject) => {
    const options = { deadline: Date.now() + timeoutMs };
    const done = (error: ServiceError | null, response?: Buffer) => {
      if (error) reject(error);
      else resolve(response?.toString() ?? '');
    };
    client.makeUnaryRequest(path, asIs, asIs, Buffer.from('x'), metadata, options, done);
  });
}

/** Makes sequential calls and returns the number handled by each provider. */
export async function callMany(client: Client, count: number): Promise<Record<string, number>> {
  const responses: Record<string, number> = {};
  for (let i = 0; i < count; i++) {
    const name = await call(client);
    responses[name] = (responses[name] ?? 0) + 1;
  }
  return responses;
}
