/** A client of one member that uses only grpc-js and the published .proto files. It never retries or fails over. */
import { once } from 'node:events';
import { Client, credentials, type ServiceError } from '@grpc/grpc-js';
import { loadSync, type MethodDefinition } from '@grpc/proto-loader';
import type { ConfigServiceDefinition } from '../../src/wire/proto/gen/quorate/v1/ConfigService.js';
import type { RegistryServiceDefinition } from '../../src/wire/proto/gen/quorate/v1/RegistryService.js';
import type {
  KeepAliveRequestIn,
  KeepAliveResponse,
  ListInstancesRequestIn,
  RegisterRequestIn,
  WatchConfigRequestIn,
  WatchConfigResponse,
} from '../../src/wire/proto/gen/quorate.js';

const files = ['quorate/v1/config.proto', 'quorate/v1/registry.proto'];
const services: Record<string, unknown> = loadSync(files, { includeDirs: ['proto'], longs: Number, defaults: true });
const config = services['quorate.v1.ConfigService'] as ConfigServiceDefinition;
const registry = services['quorate.v1.RegistryService'] as RegistryServiceDefinition;

/** Without a deadline, a member applies its own, which a busy host can miss. */
const patiently = () => ({ deadline: Date.now() + 60_000 });

export class PlainClient {
  private readonly client: Client;

  constructor(address: string) {
    // A shared connection would still be backing off after its member has restarted.
    this.client = new Client(address, credentials.createInsecure(), { 'grpc.use_local_subchannel_pool': 1 });
  }

  register(request: RegisterRequestIn) {
    return this.unary(registry.Register, request);
  }

  listInstances(request: ListInstancesRequestIn) {
    return this.unary(registry.ListInstances, request);
  }

  /** Renews a lease once. */
  async keepAlive(request: KeepAliveRequestIn): Promise<KeepAliveResponse> {
    const { path, requestSerialize, responseDeserialize } = registry.KeepAlive;
    const stream = this.client.makeBidiStreamRequest(path, requestSerialize, responseDeserialize, patiently());
    stream.write(request);
    const [response] = await once(stream, 'data');
    stream.on('error', () => {}).cancel();
    return response;
  }

  /** Collects a watch's messages until its stream fails. */
  watch(request: WatchConfigRequestIn) {
    const { path, requestSerialize, responseDeserialize } = config.Watch;
    const watch: { readonly messages: WatchConfigResponse[]; error?: ServiceError } = { messages: [] };
    this.client
      .makeServerStreamRequest(path, requestSerialize, responseDeserialize, request)
      .on('data', (message: WatchConfigResponse) => watch.messages.push(message))
      .on('error', (error: ServiceError) => {
        watch.error = error;
      });
    return watch;
  }

  close(): void {
    this.client.close();
  }

  private unary<In, Out>(method: MethodDefinition<In, never, unknown, Out>, request: In): Promise<Out> {
    const { path, requestSerialize, responseDeserialize } = method;
    return new Promise((resolve, reject) => {
      const done = (error: ServiceError | null, response?: Out) => (response ? resolve(response) : reject(error));
      this.client.makeUnaryRequest(path, requestSerialize, responseDeserialize, request, patiently(), done);
    });
  }
}
