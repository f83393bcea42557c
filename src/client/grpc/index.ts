/**
 * Importing `quorate/grpc` registers Quorate's name resolver and load balancing policies with grpc-js. Any grpc-js
 * client can then call a service by name, with a target such as `quorate:///prod/compute?zone=a`.
 */
import '../bundler-support.js';
import { experimental, type ServerInterceptor } from '@grpc/grpc-js';
import { balancingPolicyNames } from '../../base/registry/balancing-policy.js';
import { invalidArgument } from '../checks.js';
import type { QuorateClient } from '../quorate-client.js';
import { BalancerConfig, lbName } from './balancer-config.js';
import { ServiceLoadBalancer } from './load-balancer.js';
import { QuorateResolver } from './resolver.js';
import { countingInterceptor } from './server-interceptor.js';
import { scheme } from './target.js';

export { useClient } from './stores.js';

/**
 * Returns an interceptor that counts a grpc-js server's calls for canary analysis: whether each one succeeded, was
 * refused, failed or hung, and how long it took. List it first, so that it sees the statuses of other interceptors.
 * @example
 * const server = new Server({ interceptors: [serverInterceptor(quorate)] });
 */
export function serverInterceptor(client: QuorateClient): ServerInterceptor {
  if (typeof client?.config?.countServed !== 'function')
    throw invalidArgument('client', 'a client returned by connect()', client);
  return countingInterceptor(client.config);
}

/** The parts of the grpc-js module that `register` needs. */
export interface GrpcModule {
  readonly experimental: Pick<typeof experimental, 'registerResolver' | 'registerLoadBalancerType'>;
}

/**
 * Registers the resolver and policies with another copy of grpc-js. The copy that this package depends on is registered
 * on import.
 * @throws Error if that copy is older than grpc-js 1.14
 */
export function register(grpc: GrpcModule): void {
  checkModule(grpc);
  grpc.experimental.registerResolver(scheme, QuorateResolver);
  for (const policy of balancingPolicyNames) {
    class PolicyLoadBalancer extends ServiceLoadBalancer {
      constructor(channel: experimental.ChannelControlHelper) {
        super(policy, channel);
      }
    }
    class PolicyConfig extends BalancerConfig {
      static createFromJson(json: unknown): BalancerConfig {
        return BalancerConfig.parse(policy, json);
      }
    }
    grpc.experimental.registerLoadBalancerType(lbName(policy), PolicyLoadBalancer, PolicyConfig);
  }
}

/**
 * An older copy would accept the resolver, and then crash the process at the first instance list. grpc-js does not export
 * its version, but `statusOrFromValue` came with the new resolver API. An object with only the two functions passes.
 */
function checkModule(grpc: GrpcModule): void {
  if (typeof grpc?.experimental?.registerResolver !== 'function')
    throw invalidArgument('grpc', 'the module @grpc/grpc-js', grpc);
  if ('uriToString' in grpc.experimental && !('statusOrFromValue' in grpc.experimental))
    throw new Error(
      'quorate/grpc needs @grpc/grpc-js 1.14 or later, but got 1.13 or earlier, whose resolver API differs; ' +
        'find that copy with "npm ls @grpc/grpc-js", and upgrade it',
    );
}

register({ experimental });
