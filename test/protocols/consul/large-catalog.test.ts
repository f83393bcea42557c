import { expect, onTestFinished, test } from 'vitest';
import { silentLog } from '../../../src/base/log.js';
import { startApi } from '../../server/api-client.js';

test('a catalog that is too large to list fails that request only', async () => {
  const api = await startApi(silentLog, { limits: { watchMemoryBytes: 1024 * 1024 } });
  onTestFinished(() => api.stop());
  api.replica.advance(1);
  const ask = async (path: string, init?: RequestInit) => {
    const response = await fetch(`http://127.0.0.1:${api.server.port}/v1/${path}`, init);
    return { status: response.status, text: await response.text() };
  };
  for (let i = 0; i < 11; i++) {
    const body = JSON.stringify({ Name: `s${i}`, Tags: Array(400).fill('x'.repeat(250)) });
    expect((await ask('agent/service/register', { method: 'PUT', body })).status).toBe(200);
  }
  expect(await ask('catalog/services')).toEqual({ status: 500, text: expect.stringContaining('limits.watchMemory') });
  expect((await ask('catalog/service/s1')).status).toBe(200);
  await ask('agent/service/deregister/s1', { method: 'PUT' });
  expect((await ask('catalog/services')).status).toBe(200);
});
