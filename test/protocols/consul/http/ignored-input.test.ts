import { afterEach, beforeEach, expect, it } from 'vitest';
import { silentLog } from '../../../../src/base/log.js';
import { ConsulApi } from '../consul-api.js';

let consul: ConsulApi;
let warnings: unknown[][];
beforeEach(async () => {
  warnings = [];
  consul = await ConsulApi.start({ ...silentLog, warn: (...line: unknown[]) => void warnings.push(line) });
});
afterEach(() => consul.stop());

const register = 'agent/service/register';
const node = { Node: 'n', Address: '10.0.0.1' };

it.each([
  ['Connect.SidecarService', register, { connect: { sidecar_service: {} } }],
  ['Connect.Native', register, { Connect: { Native: true } }],
  ['SocketPath', register, { socket_path: '/run/secret' }],
  ['Proxy', register, { Proxy: { DestinationServiceName: 'secret' } }],
  ['Locality', register, { Locality: { Zone: 'secret' } }],
  ['Token', register, { Token: 'secret' }],
  ['Checks.OSService', register, { Checks: [{ TTL: '1h', os_service: 'secret' }] }],
  ['Check.Body', register, { Check: { TTL: '1h', Body: 'secret' } }],
  ['Shell', 'agent/check/register', { TTL: '1h', Shell: 'secret' }],
  ['Service.SocketPath', 'catalog/register', { ...node, Service: { Service: 'web', SocketPath: '/run/secret' } }],
  ['Check.Definition', 'catalog/register', { ...node, Check: { Name: 'c', Definition: { TCP: 'secret:1' } } }],
])('warns once about %s, without its value', async (field, path, body) => {
  for (let i = 0; i < 2; i++) expect((await consul.put(path, { Name: 'web', ...body })).status).toBe(200);
  expect(warnings).toMatchObject([[{ field }, expect.stringContaining(`ignoring ${field} `)]]);
  expect(JSON.stringify(warnings)).not.toContain('secret');
});

it('warns about each ignored parameter of a read', async () => {
  await consul.get('health/service/web?near=_agent&segment=other&passing');
  expect(warnings).toMatchObject(['?near', '?segment'].map((field) => [{ field }, expect.any(String)]));
});

it('does not warn about zero values, the default scope, or a rejected request', async () => {
  const unused = { Proxy: { Mode: '', MeshGateway: {}, Expose: {} }, Connect: {}, SocketPath: '', Locality: null };
  const scope = { Namespace: 'default', Partition: 'default' };
  expect((await consul.put(`${register}?partition=default`, { Name: 'web', ...unused, ...scope })).status).toBe(200);
  expect((await consul.put(register, { SocketPath: '/run/web' })).status).toBe(400);
  expect(warnings).toEqual([]);
});

it('accepts a deeply nested value of an ignored field', async () => {
  const nested = '['.repeat(100_000) + ']'.repeat(100_000);
  expect((await consul.put(register, `{"Name":"web","Proxy":${nested}}`)).status).toBe(200);
  expect(warnings).toMatchObject([[{ field: 'Proxy' }, expect.any(String)]]);
});
