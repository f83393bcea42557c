/** A new document gets its content type from its extension, whichever API creates it. */
import { afterEach, beforeEach, expect, it } from 'vitest';
import * as z from 'zod';
import { connect, type QuorateClient } from '../../../src/client/index.js';
import { type Api, startApi } from '../../server/api-client.js';
import { HttpApi } from '../../support/http-api.js';

let api: Api;
let client: QuorateClient;
const address = () => `127.0.0.1:${api.server.port}`;

beforeEach(async () => {
  api = await startApi();
  Object.assign(api.replica, { members: [{ ...api.replica.members[0], clientAddress: address() }] });
  api.replica.advance(1);
  client = connect({ endpoints: address() });
});
afterEach(async () => {
  await client.close();
  await api.stop();
});

const text = '{"limit":1}';
const typeOf = async (key: string) => (await client.config.get(`ns/${key}`))?.contentType;

async function bulk(key: string): Promise<void> {
  const writer = client.bulk();
  await writer.publish(`ns/${key}`, text);
  await writer.end();
}

const writers: Record<string, (key: string) => Promise<unknown>> = {
  put: (key) => client.config.put(`ns/${key}`, text),
  publish: (key) => client.config.publish([{ name: `ns/${key}`, put: Buffer.from(text) }]),
  release: async (key) => {
    const release = await client.config.release(`ns/${key}`, text, { manual: true });
    await client.config.releases.promote(release);
  },
  bulk,
  'bulk with a schema': async (key) => {
    await client.config.schemas.put(`ns/${key}`, '{}');
    await bulk(key);
  },
  HTTP: (key) =>
    new HttpApi(address()).call('PUT /documents/{namespace}/{key...}', { namespace: 'ns', key, value: { text } }),
};

it.each(Object.entries(writers))('%s infers the type of a new document only', async (_, write) => {
  await client.config.put('ns/typed.json', text, { contentType: 'application/x.own+json' });
  await client.config.put('ns/untyped.json', text, { contentType: '' });
  const keys = ['a.json', 'b.YML', 'plain', 'typed.json', 'untyped.json'];
  for (const key of keys) await write(key);
  const types = await Promise.all(keys.map(typeOf));
  expect(types).toEqual(['application/json', 'application/yaml', '', 'application/x.own+json', '']);
});

it('bind parses JSON that was put as text', async () => {
  await client.config.put('ns/a.json', text);
  const bound = client.config.bind('ns', { key: 'a.json' }, z.object({ limit: z.number() }));
  await bound.ready();
  expect(bound.current).toEqual({ limit: 1 });
});
