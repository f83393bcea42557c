import { type Fields, toText } from '../value.js';
import { httpOperation, type Operation } from './operation.js';

const call = httpOperation.bind(undefined, 'consul');
const text = { contentType: 'text/plain', write: toText };

const thresholds = { SuccessBeforePassing: 1, FailuresBeforeWarning: 1, FailuresBeforeCritical: 2 };
const timing = { Interval: '10s', Timeout: '1s' };
const ttlCheck = { CheckID: 'ttl-$n', Name: 'alive', TTL: '60s', Status: 'passing', Notes: 'a note' };
const checks: readonly Fields[] = [
  {
    HTTP: 'http://$mock/health',
    Method: 'POST',
    Header: { 'X-Check': ['yes'] },
    Body: '{}',
    DisableRedirects: false,
    ...timing,
    ...thresholds,
  },
  { HTTP: 'https://$mock/health', TLSServerName: 'web.invalid', TLSSkipVerify: true, ...timing },
  { TCP: '$mock', TCPUseTLS: false, DeregisterCriticalServiceAfter: '10m', ...timing },
  { GRPC: '$grpcMock/web', GRPCUseTLS: false, ...timing },
  { H2PING: '$grpcMock', H2PingUseTLS: false, ...timing },
  { UDP: '$mock', ...timing },
  { AliasService: 'consul-$n', AliasNode: 'localhost' },
];
const service = {
  ID: 'consul-$n',
  Tags: ['primary', 'v1'],
  Address: '127.0.0.1',
  Port: 8080,
  Meta: { version: '1' },
  TaggedAddresses: { lan: { Address: '127.0.0.1', Port: 8080 } },
  Weights: { Passing: 2, Warning: 1 },
  EnableTagOverride: false,
  Kind: '',
};

const register = call('PUT /v1/agent/service/register', {
  query: { 'replace-existing-checks': true, ns: 'default' },
  body: { ...service, Name: 'consul-$n', Check: ttlCheck },
});
const catalogCheck = { Node: 'node-$n', CheckID: 'check-$n', Name: 'disk', Status: 'passing', Notes: 'n', Output: 'o' };
const node = { Node: 'node-$n', Address: '127.0.0.1' };
const agentKey = 'k'.repeat(32);
const joinAgent = call('PUT /v1/internal/agent/join/{node}', {
  node: 'agent-$n',
  body: { Key: agentKey, Address: '127.0.0.1', Meta: { rack: 'r1' }, Services: ['a'], Checks: ['a'], Restarted: true },
});
const registerNode = call('PUT /v1/catalog/register', {
  body: {
    ...node,
    Datacenter: 'dc1',
    ID: '40e4a748-2192-161a-0510-9bf59fe950b5',
    NodeMeta: { rack: 'r1' },
    TaggedAddresses: { wan: '127.0.0.1' },
    SkipNodeUpdate: false,
    Service: { ...service, Service: 'external-$n' },
    Check: { ...catalogCheck, ServiceID: 'consul-$n' },
  },
});
const createSession = call(
  'PUT /v1/session/create',
  { body: { Name: 'lock', TTL: '60s', LockDelay: '1s', Behavior: 'delete', NodeChecks: ['serfHealth'] } },
  { yields: { session: /"ID":\s*"(.+?)"/ } },
);
const key = { key: 'consul/$n' };
const putKey = call('PUT /v1/kv/{key}', { ...key, query: { flags: 42 }, body: 'value' }, { format: text });
const acquire = call(
  'PUT /v1/kv/{key}',
  { ...key, query: { acquire: '$session' }, body: 'holder' },
  { format: text, needs: [createSession] },
);
const ofService = { needs: [register] };
const ofNode = { needs: [registerNode] };
const ofSession = { needs: [createSession] };
const ofKey = { needs: [putKey] };

export const consulOperations: readonly Operation[] = [
  register,
  call('GET /v1/agent/service/{id}', { id: 'consul-$n' }, ofService),
  call('GET /v1/agent/service/{id}', { id: 'consul-$n', query: { hash: 'stale', wait: '1s' } }, ofService),
  call('PUT /v1/agent/service/register', {
    query: { partition: 'default' },
    body: { Name: 'consul-$n', SocketPath: '/run/web', Connect: { SidecarService: {} }, Proxy: { Mode: 'direct' } },
  }),
  call('GET /v1/agent/members', { query: { wan: 1 } }),
  call('GET /v1/operator/raft/configuration', { query: { stale: '' } }),
  call('GET /v1/agent/health/service/name/{name}', { name: 'consul-$n', query: { format: 'text' } }, ofService),
  ...checks.flatMap((check) => [
    call('PUT /v1/agent/service/register', { body: { Name: 'consul-$n', Checks: [check] } }),
    call('PUT /v1/agent/check/register', { body: { Name: 'check-$n', ServiceID: 'consul-$n', ...check } }, ofService),
  ]),
  call('PUT /v1/agent/check/register', { body: { ID: 'node-check-$n', Name: 'node', TCP: '$mock', ...timing } }),
  call('PUT /v1/agent/check/update/{id}', { id: 'ttl-$n', body: { Status: 'warning', Output: 'slow' } }, ofService),
  call('PUT /v1/agent/check/{verb}/{id}', { verb: 'fail', id: 'ttl-$n', query: { note: 'down' } }, ofService),
  call('PUT /v1/agent/check/deregister/{id}', { id: 'ttl-$n' }, ofService),
  call('PUT /v1/agent/service/maintenance/{id}', { id: 'consul-$n', query: { enable: true, reason: 'r' } }, ofService),
  call('PUT /v1/agent/service/deregister/{id}', { id: 'consul-$n' }, ofService),
  call('PUT /v1/agent/maintenance', { query: { enable: false, reason: 'r' } }),

  registerNode,
  call('PUT /v1/catalog/register', { body: { ...node, Checks: [catalogCheck] } }),
  call('PUT /v1/catalog/register', { body: { ...node, Service: { Service: 'external-$n', Port: 80 } } }),
  call('PUT /v1/catalog/deregister', { body: { Node: 'node-$n', ServiceID: 'consul-$n', Datacenter: 'dc1' } }, ofNode),
  call('PUT /v1/catalog/deregister', { body: { Node: 'node-$n', CheckID: 'check-$n' } }, ofNode),
  call('PUT /v1/catalog/deregister', { body: { Node: 'node-$n' } }, ofNode),
  call('GET /v1/catalog/node/{node}', { node: 'node-$n', query: { dc: 'dc1', stale: '' } }, ofNode),
  joinAgent,
  call(
    'PUT /v1/internal/agent/heartbeat/{node}',
    { node: 'agent-$n', body: { Key: agentKey, Hash: '', Results: [{ ID: 'a', Status: 'passing', Output: 'o' }] } },
    { needs: [joinAgent] },
  ),
  call('GET /v1/internal/import', {}),
  call('PUT /v1/internal/import', { body: { Verb: 'set', ...node, Checks: [catalogCheck] } }),
  ...['set', 'renew', 'move', 'delete'].map((Verb) =>
    call(
      'PUT /v1/internal/import',
      { body: { Verb, Node: 'node-$n', Service: { ID: 'copy-$n', Service: 'copy-$n', Port: 80 }, Expires: true } },
      ofNode,
    ),
  ),
  call('PUT /v1/internal/import', { body: { Verb: 'delete', Node: 'copy-$n' } }),
  call('GET /v1/catalog/node-services/{node}', { node: 'node-$n' }, ofNode),
  call('GET /v1/catalog/nodes', { query: { 'node-meta': 'rack:r1', filter: 'Node matches "^node-1"' } }),
  call(
    'GET /v1/health/service/{name}',
    {
      name: 'consul-$n',
      query: { tag: 'v1', passing: true, index: 1, wait: '1s', filter: '"v1" in Service.Tags and Service.Port != 1' },
      headers: { 'x-consul-namespace': 'default', 'accept-encoding': 'identity' },
    },
    { ...ofService, blocks: true },
  ),

  putKey,
  acquire,
  call('PUT /v1/kv/{key}', { ...key, query: { cas: 0 }, body: 'value' }, { format: text }),
  call('PUT /v1/kv/{key}', { ...key, query: { release: '$session' } }, { needs: [acquire] }),
  call('GET /v1/kv/{key}', { ...key, query: { keys: '', separator: '/', consistent: '' } }, ofKey),
  call('GET /v1/kv/{key}', { ...key, query: { index: 1, wait: '1s' } }, { ...ofKey, blocks: true }),
  call('DELETE /v1/kv/{key}', { ...key, query: { cas: 1 } }, ofKey),
  call('DELETE /v1/kv/{key}', { ...key, query: { recurse: '' } }, ofKey),
  call(
    'PUT /v1/txn',
    {
      body: [
        { KV: { Verb: 'cas', Key: 'txn/$n', Value: 'dg==', Flags: 1, Index: 0 } },
        { KV: { Verb: 'lock', Key: 'txn/$n/lock', Value: 'dg==', Session: '$session' } },
        { KV: { Verb: 'get-tree', Key: 'txn/$n' } },
      ],
    },
    ofSession,
  ),
  call('PUT /v1/txn', { body: [{ Check: { Verb: 'set', Check: { ...catalogCheck, ModifyIndex: 0 } } }] }, ofNode),

  createSession,
  call(
    'PUT /v1/session/create',
    { body: { Node: 'node-$n', Checks: ['check-$n'], ServiceChecks: [{ ID: 'check-$n', Namespace: '' }] } },
    ofNode,
  ),
  call('PUT /v1/session/renew/{id}', { id: '$session' }, ofSession),
  call('PUT /v1/session/destroy/{id}', { id: '$session' }, { needs: [acquire] }),
  call('GET /v1/session/info/{id}', { id: '$session' }, ofSession),
  call(
    'PUT /v1/event/fire/{name}',
    { name: 'deploy', query: { node: 'node.*', service: 'web', tag: 'v1' }, body: 'payload' },
    { format: text },
  ),
];
