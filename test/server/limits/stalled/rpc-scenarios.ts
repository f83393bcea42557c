/** Scenarios for streaming RPCs. Those of etcd run over gRPC, and over its gateway with HTTP and with WebSocket. */
import { setTimeout as sleep } from 'node:timers/promises';
import { limits } from '../../../../src/base/limits.js';
import { gatewayPaths } from '../../../../src/protocols/etcd/json/gateway-paths.js';
import { encodePayload, streamPath, unaryPath } from '../../../../src/protocols/nacos/payload.js';
import { typeUrls } from '../../../../src/protocols/xds/resources.js';
import {
  electionService,
  kvService,
  leaseService,
  maintenanceService,
  type WatchCreateRequestIn,
  watchService,
} from '../../../../src/wire/proto/gen/etcd.js';
import {
  bulkService,
  clusterService,
  configService,
  keyService,
  registryService,
} from '../../../../src/wire/proto/gen/quorate.js';
import { aggregatedDiscoveryService } from '../../../../src/wire/proto/gen/xds.js';
import type { Method } from '../../../../src/wire/proto/schema.js';
import { del, document, publish } from '../../../core/machine/builders.js';
import { register } from '../../../support/registered.js';
import { until } from '../../../support/until.js';
import { KiB, MiB } from '../fixture.js';
import { gatewayStream, grpcStream, type Rpc, type StalledStream, webSocketStream } from './clients.js';
import { flood, idle, largeValue, largeValues, type Member, offeredBytes, repeat } from './member.js';
import type { Scenario } from './scenario.js';

interface Call<Req> {
  send(...requests: readonly Req[]): void;
  /** Keeps sending requests. */
  flood(request: (n: number) => Req): Promise<void>;
}

type Script<Req> = (member: Member, call: Call<Req>) => Promise<unknown>;

/** Returns a scenario for each transport that serves the method. */
function rpc<Req extends object>(
  method: Method<Req, object, never, object>,
  what: string,
  script: Script<Req>,
  maxBytes?: number,
): Scenario[] {
  const over = (stream: string, open: (port: number, method: Rpc) => StalledStream): Scenario => ({
    stream,
    what,
    maxBytes,
    async stall(member) {
      const isXds = method.path === aggregatedDiscoveryService.streamAggregatedResources.path;
      const client = open(isXds ? member.xdsPort : member.port, method);
      const endsRequests = stream === method.path && !method.requestStream;
      await script(member, {
        send(...requests) {
          client.requests.write(Buffer.concat(requests.map((each) => client.frame(method.request.encode(each)))));
          if (endsRequests) client.requests.end();
        },
        flood: (request) => flood(member, client, (n) => method.request.encode(request(n))),
      });
      return client;
    },
  });
  return [
    over(method.path, (port) => grpcStream(port, method.path)),
    over(`gateway ${method.path}`, gatewayStream),
    over(`WebSocket ${method.path}`, webSocketStream),
  ].slice(0, gatewayPaths(method.path).length > 0 ? undefined : 1);
}

/** On the gateway, Node's overhead for each pending write is several times the size of a small message. */
const smallMessagesBytes = 12 * MiB;

const bytes = (text: string) => Buffer.from(text);
const largeMetadata = (n: number) => ({ note: String(n).padEnd(limits.metadataBytes - KiB, '.') });
/** Each of these ranges has the keys that start with `k`, but they differ, so their watches share no messages. */
const distinctWatches = (count: number, options: WatchCreateRequestIn) =>
  Array.from({ length: count }, (_, n) => ({
    create_request: { key: bytes('k'), range_end: bytes(`l${n}`), ...options },
  }));

async function download({ replica }: Member, call: Call<object>): Promise<void> {
  replica.snapshotChunks = Array.from({ length: largeValues }, () => largeValue);
  call.send({});
  await until('the snapshot is open', () => replica.openSnapshots === 1);
}

const native = [
  rpc(keyService.watch, 'changes keep coming', async (member, call) => {
    call.send({ prefix: bytes('k') });
    await member.watching();
    await repeat(largeValues, (n) => member.put(`k${n}`));
  }),
  rpc(keyService.watch, 'the initial snapshot is large', async (member, call) => {
    await repeat(largeValues, (n) => member.put(`k${n}`));
    call.send({ prefix: bytes('k') });
  }),
  rpc(configService.watch, 'changes keep coming', async (member, call) => {
    call.send({ namespace: 'prod', prefix: 'd' });
    await member.watching();
    const content = { value: largeValue, contentType: 'text/plain', sha256: 'sha' };
    await repeat(largeValues, (n) => member.replica.apply(publish([{ ...document(`prod/d${n}`, ''), content }])));
  }),
  rpc(registryService.watch, 'changes keep coming', async (member, call) => {
    call.send({ namespace: 'prod', services: ['compute'] });
    await member.watching();
    await repeat(offeredBytes / limits.metadataBytes, (n) => register(member.replica, { metadata: largeMetadata(n) }));
  }),
  rpc(registryService.keepAlive, 'the client keeps sending', (_member, call) => call.flood(() => ({ lease: '7' }))),
  rpc(bulkService.write, 'the client keeps sending', (_member, call) => {
    // Each operation is rejected with a message, so the responses are large.
    const operations = Array.from({ length: 8 }, () => ({ key: bytes('') }));
    return call.flood((n) => ({ stream: 's', first: 8 * n + 1, acknowledged: 8 * n, operations }));
  }),
  rpc(clusterService.snapshot, 'the backup is large', download),
];

const etcd = [
  rpc(kvService.rangeStream, 'the range is large', async (member, call) => {
    await repeat(largeValues, (n) => member.put(`k${n}`));
    call.send({ key: bytes('k'), range_end: bytes('l') });
  }),
  rpc(watchService.watch, 'events keep coming', async (member, call) => {
    call.send({ create_request: { key: bytes('k') } });
    await member.watching();
    await repeat(largeValues, () => member.put('k'));
  }),
  rpc(
    watchService.watch,
    'the client keeps sending',
    (_member, call) => call.flood(() => ({ create_request: { key: bytes('k'), start_revision: -1 } })),
    smallMessagesBytes,
  ),
  rpc(
    leaseService.leaseKeepAlive,
    'the client keeps sending',
    (_member, call) => call.flood(() => ({ ID: 7 })),
    smallMessagesBytes,
  ),
  rpc(electionService.observe, 'the leader keeps proclaiming', async (member, call) => {
    member.put('e/1');
    call.send({ name: bytes('e') });
    await member.watching();
    await repeat(largeValues, () => member.put('e/1'));
  }),
  rpc(maintenanceService.snapshot, 'the backup is large', download),
];

/** These fill buffers of the watch handler, which all transports share, so they run only over gRPC. */
const etcdWatches = [
  rpc(watchService.watch, 'many watches catch up', async (member, call) => {
    await repeat(12, () => member.put('k', largeValue.subarray(0, 16 * KiB)));
    call.send(...distinctWatches(150, { start_revision: 1 }));
  }),
  rpc(watchService.watch, 'many watches get a revision with many events', async (member, call) => {
    for (let n = 0; n < 8_000; n++) member.put(`k${n}`, largeValue.subarray(0, 150));
    call.send(...distinctWatches(30, { prev_kv: true }));
    await member.watching(30);
    member.replica.apply(del('k', 'l'));
  }),
  rpc(
    watchService.watch,
    'a large revision is sent in fragments',
    async (member, call) => {
      await repeat(largeValues, (n) => member.put(`k${n}`));
      call.send(...distinctWatches(2, { prev_kv: true, fragment: true }));
      await member.watching(2);
      member.replica.apply(del('k', 'l'));
    },
    offeredBytes + 4 * MiB,
  ),
].flatMap((transports) => transports.slice(0, 1));

const xds = rpc(aggregatedDiscoveryService.streamAggregatedResources, 'the client keeps sending', (_member, call) => {
  const names = Array.from({ length: 100 }, (_, n) => `${String(n).padStart(60, 's')}.prod`);
  // A change of names is due a response, even if the previous one is unacknowledged.
  return repeat(200, (n) => {
    call.send({ node: { id: 'test' }, typeUrl: typeUrls.listener, resourceNames: names.slice(n % 2) });
    return sleep(2);
  });
});

const reflection = ['v1', 'v1alpha'].map((version): Scenario => {
  const stream = `/grpc.reflection.${version}.ServerReflection/ServerReflectionInfo`;
  const file = bytes('quorate/v1/config.proto');
  /** The field `file_by_filename`. */
  const request = Buffer.concat([Buffer.of(0x1a, file.length), file]);
  return {
    stream,
    what: 'the client keeps sending',
    async stall(member) {
      const client = grpcStream(member.port, stream);
      await flood(member, client, () => request);
      return client;
    },
  };
});

const nacos: Scenario = {
  stream: streamPath,
  what: 'changes keep coming, and the client acknowledges pushes without reading them',
  async stall({ nacosPort, replica }) {
    const client = grpcStream(nacosPort, streamPath);
    const send = (type: string, body: object) => client.requests.write(client.frame(encodePayload(type, body)));
    const add = (id: number, version: number) =>
      register(replica, { namespace: 'default', service: 'web', id: `i${id}`, metadata: largeMetadata(version) });
    send('ConnectionSetupRequest', { clientVersion: 'test', labels: {} });
    const subscription = { namespace: 'public', groupName: 'DEFAULT_GROUP', serviceName: 'web', subscribe: true };
    await client.call(unaryPath, encodePayload('SubscribeServiceRequest', subscription));
    for (let id = 0; id < 48; id++) add(id, 0);
    await repeat(10, async (n) => {
      add(0, n);
      await sleep(limits.nacosPushDelayMs);
      await idle();
      for (let id = 1; id <= n + 1; id++) send('NotifySubscriberResponse', { requestId: String(id) });
    });
    return client;
  },
};

export const rpcScenarios: readonly Scenario[] = [
  ...native.flat(),
  ...etcd.flat(),
  ...etcdWatches,
  ...xds,
  ...reflection,
  nacos,
];
