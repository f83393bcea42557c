/**
 * Validates the resources of a real member, and the guide's Envoy bootstrap file, with go-control-plane. Unlike Envoy,
 * it rejects unknown fields, and it also covers the resources for gRPC clients.
 */
import assert from 'node:assert/strict';
import { parse } from 'yaml';
import { balancingPolicyNames } from '../../../../src/base/registry/balancing-policy.js';
import { type ResourceType, resourceOf, resourceTypes } from '../../../../src/protocols/xds/resources.js';
import { Cluster } from '../../../../src/wire/proto/gen/xds.js';
import { runOrThrow } from '../../../compat/processes.js';
import { TestCluster } from '../../../support/cluster.js';
import { AdsClient } from '../ads-client.js';
import { guideBootstrap } from './envoy.js';

const here = import.meta.dirname;
const inputs: { readonly what: string; readonly line: string }[] = [];
const lineOf = (type: ResourceType, value: Buffer) => `resource ${resourceOf(type, value).toString('base64')}`;

const cluster = await TestCluster.start({ members: 1, xds: true });
try {
  const { registry } = cluster.client();
  const instances = [
    { address: '10.0.0.1', zone: 'a', version: 'v1', weight: 10_000, ports: { admin: 81 } },
    { address: '2001:DB8::1', zone: 'a', version: 'v2', weight: 1 },
    { address: 'localhost', zone: 'b', version: 'v1' },
    { address: '10.0.0.1', zone: 'b', version: 'v1', port: 0 },
  ];
  for (const [n, instance] of instances.entries())
    await registry.grant({ namespace: 'prod', service: 'web', id: `${n}`, port: 80, ...instance }, { ttlMs: 600_000 });
  const routing = { hashHeader: 'x-user', retry: { maxAttempts: 4 }, split: [{ version: 'v2', percent: 0.01 }] };
  const names = ['web.prod', '_admin._tcp.web.prod', 'empty.prod'];
  for (const policy of balancingPolicyNames) {
    await registry.putService('prod', 'web', { policy, routing });
    for (const agent of ['envoy', 'gRPC Go', 'gRPC Java']) {
      for (const type of resourceTypes) {
        const client = new AdsClient(cluster.member('n1').xds ?? '', { agent, cluster: 'prod', zone: 'a' });
        const wanted = type === 'routes' ? [...names, '_services'] : names;
        client.request(type, ...wanted);
        const resources: Buffer[] = [];
        while (resources.length < wanted.length) resources.push(...(await client.accept()).resources);
        client.close();
        for (const each of resources) inputs.push({ what: `${agent} ${policy} ${type}`, line: lineOf(type, each) });
      }
    }
  }
} finally {
  await cluster.stop();
}

const bootstrap = parse(guideBootstrap());
inputs.push({ what: "the guide's bootstrap file", line: `bootstrap ${JSON.stringify(bootstrap)}` });

// The validator must be able to fail: on a missing name, an unknown field, and an unknown type in a nested Any.
const unknownType = { key: 'k', value: { typeUrl: 'type.googleapis.com/unknown' } };
const invalid = [
  Cluster.encode({}),
  Buffer.concat([Cluster.encode({ name: 'a' }), Buffer.of(0xf8, 0x7f, 1)]),
  Cluster.encode({ name: 'a', typedExtensionProtocolOptions: [unknownType] }),
].map((value) => lineOf('cluster', value));

const input = `${[...inputs.map(({ line }) => line), ...invalid].join('\n')}\n`;
const results = (await runOrThrow(['go', 'run', '-buildvcs=false', '.'], { cwd: here, input })).trimEnd().split('\n');
const isValid = (result = '') => result.startsWith('ok ');
assert.deepEqual(
  inputs.flatMap(({ what }, at) => (isValid(results[at]) ? [] : `${what}: ${results[at]}`)),
  [],
);
assert.deepEqual(results.slice(inputs.length).map(isValid), [false, false, false]);

// A wrong field number could still be valid, so check some fields by the names that Envoy gives them.
const decoded = results.join('').replaceAll(' ', '');
for (const expected of [
  '"lbPolicy":"RING_HASH"',
  '"lbPolicy":"LEAST_REQUEST"',
  '"ringHashLbConfig":{"minimumRingSize":"4096"}',
  '"maxConnections":2147483647,"maxPendingRequests":2147483647,"maxRequests":2147483647,"maxRetries":2147483647',
  '"useDownstreamProtocolConfig":{"httpProtocolOptions":{},"http2ProtocolOptions":{}}',
  '"enforcingConsecutive5xx":0,"enforcingSuccessRate":0',
  '"timeout":"0s","retryPolicy":{"retryOn":"unavailable,connect-failure,refused-stream,reset","numRetries":3,',
  '"hashPolicy":[{"header":{"headerName":"x-user"}}]',
])
  assert.ok(decoded.includes(expected), `no resource has ${expected}`);
console.log(`go-control-plane accepts all ${inputs.length} messages`);
