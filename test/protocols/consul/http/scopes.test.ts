import { expect, it, onTestFinished } from 'vitest';
import { silentLog } from '../../../../src/base/log.js';
import { parseSettings } from '../../../../src/member/settings/settings.js';
import { ConsulApi } from '../consul-api.js';

async function start(settings = '') {
  const warnings: unknown[][] = [];
  const log = { ...silentLog, warn: (...line: unknown[]) => void warnings.push(line) };
  const { consul: options } = parseSettings(
    `cluster: c\nmembers: [{ name: n1, client: 127.0.0.1:1, peer: 127.0.0.1:2 }]\nconsul: { ${settings} }`,
    'cluster.yml',
  );
  const consul = await ConsulApi.start(log, { consul: options });
  onTestFinished(() => consul.stop());
  const send = ([, line, body, headers = {}]: Case) => {
    const [method = '', path = ''] = line.split(' ');
    return consul.withHeaders(headers).request(method, path, body);
  };
  return { consul, warnings, send };
}

type Case = readonly [field: string, line: string, body?: unknown, headers?: Record<string, string>];

const node = { Node: 'n', Address: '127.0.0.2' };
const set = { Verb: 'set', Key: 'a' };

const namespaces = (name: string): Case[] => [
  ['?ns', `PUT kv/a?ns=${name}`],
  ['?ns', `GET kv/?recurse&ns=${name}`],
  ['?ns', `DELETE kv/b?ns=${name}`],
  ['X-Consul-Namespace', 'PUT kv/a', '', { 'x-consul-namespace': name }],
  ['?ns', `PUT session/create?ns=${name}`],
  ['?ns', `PUT txn?ns=${name}`, [{ kv: set }]],
  ['KV.Namespace', 'PUT txn', [{ KV: set }, { KV: { ...set, Namespace: name } }]],
  ['Namespace', 'PUT session/create', { namespace: name }],
  ['Namespace', 'PUT agent/service/register', { Name: 'web', Namespace: name }],
  ['Checks.Namespace', 'PUT agent/service/register', { Name: 'web', Checks: [{ TTL: '1h', Namespace: name }] }],
  ['Service.Namespace', 'PUT catalog/register', { ...node, Service: { Service: 'web', Namespace: name } }],
  ['Namespace', 'PUT catalog/deregister', { Node: 'n', ServiceID: 'web', Namespace: name }],
];
const others = (name: string): Case[] => [
  ['?partition', `PUT kv/a?partition=${name}`],
  ['X-Consul-Partition', 'GET catalog/services', undefined, { 'x-consul-partition': name }],
  ['?peer', `GET health/service/web?peer=${name}`],
  ['?sameness-group', `GET health/service/web?sameness-group=${name}`],
  ['Partition', 'PUT agent/check/register', { Name: 'c', TTL: '1h', Partition: name }],
  ['PeerName', 'PUT catalog/register', { ...node, peer_name: name }],
  ['KV.Partition', 'PUT txn', [{ KV: { ...set, Partition: name } }]],
  ['Node.Node.Partition', 'PUT txn', [{ Node: { Verb: 'set', Node: { ...node, Partition: name } } }]],
];
const unsupported: Case[] = [...namespaces('team'), ...others('team'), ['?ns', 'GET catalog/services?ns=*']];

it('rejects a scope that it does not honor, before anything changes', async () => {
  const { consul, send } = await start();
  const { revision } = consul.api.replica.machine;
  for (const each of unsupported) {
    const { status, text } = await send(each);
    expect(status, each[1]).toBe(400);
    expect(text).toContain(`Unsupported scope in ${each[0]}: `);
    expect(text).toContain('consul.ignoreScopes: true');
  }
  expect(consul.api.replica.machine.revision).toBe(revision);
});

it('accepts `default`, empty values and consul.namespace, without a warning', async () => {
  const { send, warnings } = await start('namespace: prod');
  for (const each of [...['default', '', 'prod'].flatMap(namespaces), ...['default', ''].flatMap(others)])
    expect((await send(each)).status, JSON.stringify(each)).toBe(200);
  expect(warnings).toEqual([]);
});

it('honors any namespace for services, and accepts it where Consul has none', async () => {
  const { consul } = await start();
  const team = consul.withHeaders({ 'x-consul-namespace': 'team' });
  await team.put('agent/service/register', { Name: 'web', Namespace: 'team', Meta: { namespace: 'other' } });
  const operations = [
    { Node: { Verb: 'set', Node: node } },
    { Service: { Verb: 'set', Node: 'n', Service: { Service: 'web' } } },
  ];
  expect((await team.put('txn', operations)).status).toBe(200);
  expect((await team.get('catalog/service/web')).json).toHaveLength(2);
  expect((await consul.get('catalog/service/web')).json).toEqual([]);
  for (const path of ['status/leader', 'agent/self', 'event/list']) expect((await team.get(path)).status).toBe(200);
  expect((await consul.put('kv/value', { Namespace: 'team' })).status).toBe(200);
  expect((await consul.put('txn', '[{"Namespace":"team"')).text).toContain('Request decode failed');
});

it('with consul.ignoreScopes, ignores each scope and warns once, without its value', async () => {
  const { send, warnings } = await start('ignoreScopes: true');
  for (const each of unsupported) expect((await send(each)).status, each[1]).toBe(200);
  expect(warnings).toMatchObject([...new Set(unsupported.map(([field]) => field))].map((field) => [{ field }, {}]));
  expect(JSON.stringify(warnings)).not.toContain('"team"');
});
