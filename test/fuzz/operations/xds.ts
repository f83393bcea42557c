/** The first request of an ADS stream, for each resource type and kind of client. */
import { parseTarget } from '../../../src/protocols/xds/names.js';
import { typeUrls } from '../../../src/protocols/xds/resources.js';
import { DiscoveryRequest } from '../../../src/wire/proto/gen/xds.js';
import { corrupt } from '../mutations.js';
import type { Fields } from '../value.js';
import { encode, rpcNamed, withDefaults } from '../wire/protobuf.js';
import { grpcOperation, type Operation } from './operation.js';

const rpc = rpcNamed('envoy.service.discovery.v3.AggregatedDiscoveryService/StreamAggregatedResources');

/**
 * Members resolve the host names of services that have xDS subscribers. Streams may therefore subscribe only in this
 * namespace, whose registrations are never mutated.
 */
const namespace = 'with-xds';
const instance = { namespace, service: 'xds-$n', id: 'one', address: '127.0.0.1', port: 80, ports: { admin: 81 } };
const register = grpcOperation('native', 'quorate.v1.RegistryService/Register', { instance, ttlMs: 60_000 });

function namesIn(message: Buffer): readonly string[] {
  try {
    return DiscoveryRequest.decode(message).resourceNames;
  } catch {
    return [];
  }
}

function request(userAgentName: string, type: keyof typeof typeUrls, more: Fields): Operation {
  const metadata = { fields: [{ key: 'token', value: { stringValue: '' } }] };
  const node = { id: 'fuzz', cluster: namespace, locality: { zone: 'a' }, metadata, userAgentName };
  return {
    name: `xds ${type} for ${userAgentName}`,
    sample: withDefaults(rpc.request, { node, typeUrl: typeUrls[type], ...more }),
    needs: [register],
    blocks: true,
    async send(input, { link, token, corruption }) {
      const message = corrupt(encode(rpc.request, input), corruption);
      const isForeign = (name: string) => (parseTarget(name, 'default')?.namespace ?? namespace) !== namespace;
      if (!link.xds || namesIn(message).some(isForeign)) return { kind: 'withheld', text: '' };
      const reply = await link.xds.grpc({ rpc, message, headers: {}, blocks: true, repeats: true }, token);
      return { kind: reply.code === 0 ? 'accepted' : 'rejected', text: `${reply.code} ${reply.details}` };
    },
  };
}

const resourceNames = [`xds-$n.${namespace}`, `_admin._tcp.xds-$n.${namespace}.service.quorate`];

export const xdsOperations: readonly Operation[] = [
  request('gRPC Go', 'listener', { resourceNames, responseNonce: '1' }),
  request('gRPC Java', 'endpoints', { resourceNames, responseNonce: '1', errorDetail: { code: 3, message: 'bad' } }),
  request('envoy', 'cluster', { responseNonce: '1' }),
  request('envoy', 'routes', { resourceNames: ['_services'] }),
];
