/** Services with several named ports, as Consul 1.22 accepts them. */
import { afterEach, beforeEach, expect, it } from 'vitest';
import { ConsulApi } from './consul-api.js';

let consul: ConsulApi;
beforeEach(async () => {
  consul = await ConsulApi.start();
});
afterEach(() => consul.stop());

const metrics = { Name: 'metrics', Port: 9090, Default: false };
const http = { Name: 'http', Port: 8080, Default: true };
const Ports = [metrics, http];
const node = { Node: 'n', Address: '127.0.0.1' };
const register = (fields: object) => consul.put('agent/service/register', { Name: 'web', ...fields });
const instances = async () => (await fetch(new URL('/api/v1/services/default/web/instances', consul.url))).json();

it.each([
  ['agent/service/register', { Name: 'web', Ports }],
  ['agent/service/register', { Name: 'web', Port: 8080, Ports }],
  ['catalog/register', { ...node, Service: { Service: 'web', Ports } }],
  [
    'txn',
    [
      { Node: { Verb: 'set', Node: node } },
      { Service: { Verb: 'set', Node: 'n', Service: { Service: 'web', Ports } } },
    ],
  ],
])('%s makes the default entry the port, and the others named ports', async (path, body) => {
  expect((await consul.put(path, body)).status).toBe(200);
  expect(await instances()).toMatchObject({ instances: [{ port: 8080, ports: { metrics: 9090 } }] });
  expect((await consul.get('health/service/web')).json).toMatchObject([{ Service: { Port: 8080, Ports } }]);
  expect((await consul.get('catalog/service/web')).json).toMatchObject([{ ServicePort: 8080, ServicePorts: Ports }]);
});

it('keeps the ports through a check result, and drops them when a registration has none', async () => {
  await register({ Ports, Check: { TTL: '1h' } });
  await consul.put('agent/check/pass/service:web');
  expect((await consul.get('agent/service/web')).json).toMatchObject({ Port: 8080, Ports });
  await register({ Port: 80, Ports: [] });
  expect((await consul.get('agent/service/web')).json).not.toHaveProperty('Ports');
});

it('converts names for other protocols, which see the first 16', async () => {
  const names = ['Admin_API', 'a_b', 'a-b', ...Array.from({ length: 20 }, (_, n) => `p${n}`)];
  const all = [http, ...names.map((Name, at) => ({ Name, Port: at + 1, Default: false }))];
  await register({ Ports: all });
  expect((await consul.get('agent/service/web')).json.Ports).toEqual(all);
  const first = Object.fromEntries(names.slice(3, 17).map((name, at) => [name, at + 4]));
  expect(await instances()).toMatchObject({
    instances: [expect.objectContaining({ ports: { 'admin-api': 1, 'a-b': 3, ...first } })],
  });
});

it.each([
  [{ Port: 80, Ports }, 'Cannot set both Port and Ports'],
  [{ Ports: [metrics] }, 'must be marked as Default'],
  [{ Ports: [http, { ...metrics, Default: true }] }, 'Only one port'],
  [{ Ports: [http, metrics, metrics] }, '"metrics" has to be unique'],
  [{ Ports: [{ ...http, Name: ' ' }] }, 'Name cannot be empty'],
  [{ Ports: [http, { Name: 'a' }] }, 'greater than zero'],
  [{ Ports: [http, { Name: 'a', Port: 65_536 }] }, 'Invalid port 65536'],
  [{ Ports: { http: 80 } }, 'expected an array'],
])('rejects %j', async (fields, message) => {
  expect(await register(fields)).toMatchObject({ status: 400, text: expect.stringContaining(message) });
  expect((await consul.get('catalog/service/web')).json).toEqual([]);
});
