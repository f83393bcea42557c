import { afterEach, expect, test } from 'vitest';
import { type Api, startApi } from '../server/api-client.js';
import { freePorts } from '../support/ports.js';

let api: Api;
afterEach(() => api.stop());

test('the probe port serves only health probes and metrics', async () => {
  const address = `127.0.0.1:${(await freePorts(1))[0]}`;
  api = await startApi(undefined, { probes: address });
  const statusOf = async (path: string) => (await fetch(`http://${address}${path}`)).status;
  expect(await statusOf('/livez')).toBe(200);
  expect([200, 503]).toContain(await statusOf('/readyz'));
  expect(await (await fetch(`http://${address}/metrics`)).text()).toContain('quorate_info');
  for (const path of ['/health', '/version', '/api/v1/config/a/b', '/sd/prometheus'])
    expect(await statusOf(path)).toBe(404);
  expect((await fetch(`http://${address}/v3/kv/range`, { method: 'POST' })).status).toBe(404);
});
