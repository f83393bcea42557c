/** Calls the recipes that serve gRPC. */
import { Client, credentials, type MethodDefinition } from '@grpc/grpc-js';
import { loadSync, type ServiceDefinition } from '@grpc/proto-loader';
import { here } from './recipe.js';

type Text = { readonly text?: string };

const service = loadSync(here('faults/greeter.proto'))['demo.Greeter'] as ServiceDefinition;
const { path, requestSerialize, responseDeserialize } = service.Greet as MethodDefinition<Text, Text>;

export class GreeterChannel extends Client {
  constructor(target: string) {
    super(target, credentials.createInsecure(), { 'grpc.use_local_subchannel_pool': 1, 'grpc.enable_http_proxy': 0 });
  }

  greet(route: string): Promise<string> {
    const options = { deadline: Date.now() + 60_000 };
    return new Promise((resolve, reject) =>
      this.makeUnaryRequest(path, requestSerialize, responseDeserialize, { text: route }, options, (error, response) =>
        error ? reject(error) : resolve(response?.text ?? ''),
      ),
    );
  }
}

/** Uses a new connection, which does not wait for the backoff of an earlier one. */
export function greetOnce(port: number, route: string): Promise<string> {
  const channel = new GreeterChannel(`127.0.0.1:${port}`);
  return channel.greet(route).finally(() => channel.close());
}
