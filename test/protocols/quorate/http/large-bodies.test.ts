import { expect, test } from 'vitest';
import { limits } from '../../../../src/base/limits.js';
import { api, withMember } from './member.js';

withMember();

const value = { text: 'x'.repeat(limits.configValueBytes) };
const changes = [{ key: 'large', value }];
const schema = JSON.stringify({ description: 'x'.repeat(limits.schemaBytes - 100) });

async function send(route: string, body: object): Promise<{ status: number; text: string }> {
  const [method, path] = route.split(' ');
  const response = await fetch(`http://127.0.0.1:${api.server.port}/api/v1${path}`, {
    method,
    headers: { 'content-type': 'application/json' },
    body: JSON.stringify(body),
  });
  return { status: response.status, text: (await response.text()).slice(0, 300) };
}

test.each([
  ['PUT /documents/prod/large', { value }],
  ['POST /check/prod/large', { value }],
  ['POST /proposals', { namespace: 'prod', changes, at: '+1h' }],
  ['POST /releases/prod', { changes, steps: [{ count: 1 }] }],
  ['PUT /schemas/prod/large', { text: schema }],
])('%s accepts content of the full size', async (route, body) => {
  expect(await send(route, body)).toEqual({ status: 200, text: expect.any(String) });
});

test('a route without content keeps the small limit', async () => {
  const { text } = await send('POST /session', { user: 'ann', password: 'x'.repeat(limits.jsonBodyBytes) });
  expect(text).toContain('REQUEST_TOO_LARGE');
});
