import { describe, expect, it } from 'vitest';
import { configMember, outcomeText } from './config-member.js';

const { quorate, client, api, address, overtakenBy, users } = configMember();
const json = 'application/json';
const typeOf = (key = 'a') => api().replica.machine.config('prod', key)?.contentType;
const newestType = () => api().replica.machine.configHistory('prod', 'a', 0, 1)[0]?.contentType;

async function http(method: string, path: string, body: object): Promise<void> {
  const init = { method, headers: { 'content-type': json }, body: JSON.stringify(body) };
  const response = await fetch(`http://${address()}/api/v1${path}`, init);
  expect(response.ok, await response.text()).toBe(true);
}

const change = (contentType?: string) => [{ name: 'prod/a', put: '2', contentType }];
const flag = (type?: string) => (type === undefined ? '' : `--content-type '${type}'`);
const writers: Record<string, (contentType?: string) => Promise<unknown>> = {
  'config put': (type) => quorate(`config put prod/a 2 ${flag(type)}`),
  'config put --until': (type) => quorate(`config put prod/a 2 --until +1h ${flag(type)}`),
  'config release': (type) => quorate(`config release prod/a 2 --manual ${flag(type)}`),
  put: (contentType) => client().config.put('prod/a', '2', { contentType }),
  publish: (type) => client().config.publish(change(type)),
  'releases.begin': (type) => client().config.releases.begin(change(type)),
  'proposals.propose': (type) => client().config.proposals.propose(change(type), { until: '+1h' }),
  'PUT /documents': (contentType) => http('PUT', '/documents/prod/a', { value: { text: '2' }, contentType }),
  'POST /releases': (contentType) =>
    http('POST', '/releases/prod', { changes: [{ key: 'a', value: { text: '2' }, contentType }] }),
};

describe.each(Object.entries(writers))('%s', (_name, write) => {
  it.each([
    [undefined, json],
    ['', ''],
    ['text/plain', 'text/plain'],
  ])('with the content type %j stores %j', async (given, expected) => {
    await client().config.put('prod/a', {});
    await write(given);
    expect(api().replica.machine.configVersion('prod', 'a', 2)?.contentType).toBe(expected);
  });
});

it.each(['put', 'releases.begin', 'proposals.propose'])('%s keeps a type that is set concurrently', async (name) => {
  const { config } = client();
  await config.put('prod/a', '1');
  overtakenBy(() => config.putJson('prod/a', 1));
  await writers[name]?.();
  expect(api().replica.machine.configVersion('prod', 'a', 3)?.contentType).toBe(json);
});

it('keeps the type that a promoted release has set', async () => {
  const { config } = client();
  await config.put('prod/a', '1', { contentType: 'text/plain' });
  await config.releases.promote(await config.releases.begin(change(json)));
  await config.put('prod/a', '3');
  expect(typeOf()).toBe(json);
});

it('does not inherit the type of a document that is deleted concurrently', async () => {
  const { config } = client();
  await config.put('prod/a', {});
  overtakenBy(() => config.delete('prod/a'));
  await config.put('prod/a', 'x', { defaultContentType: 'text/plain' });
  expect(newestType()).toBe('text/plain');
});

it('validates a value against its schema using the stored content type', async () => {
  const { config } = client();
  await config.schemas.put('prod/a', '{"type":"object"}');
  await config.put('prod/a', 'a: 1', { contentType: 'application/yaml' });
  expect(await outcomeText(config.check([{ name: 'prod/a', put: 'a: 2' }]))).toBe('ok');
  await config.put('prod/a', 'a: 2');
  const bulk = client().bulk();
  await bulk.publish('prod/a', 'a: 3');
  expect(await bulk.end()).toMatchObject({ refused: 0 });
  expect(typeOf()).toBe('application/yaml');
});

it('bulk writes keep a type from the same packet', async () => {
  const bulk = client().bulk();
  await Promise.all([bulk.publish('prod/a', {}), bulk.publish('prod/a', '2')]);
  await bulk.end();
  expect(api().replica.machine.config('prod', 'a')).toMatchObject({ version: 2, contentType: json });
});

it('the CLI keeps the type for callers who may write but not read', async () => {
  await client().config.put('prod/a.json', '1', { contentType: 'text/plain' });
  const environment = { QUORATE_TOKEN: users().token(users().enable().with('config write prod/*').name, 'ci') };
  users().grant('anonymous', 'config write prod/*');
  for (const caller of [{ environment }, {}])
    expect(await quorate('config put prod/a.json 2', caller)).toMatchObject({ code: 0, errors: '' });
  expect(typeOf('a.json')).toBe('text/plain');
});

it('the CLI infers the type of a new document only', async () => {
  await client().config.put('prod/old.json', '1', { contentType: '' });
  const keys = ['a.json', 'a.YML', 'a.toml', 'a.properties', 'json', 'old.json'];
  for (const key of keys) await quorate(`config put prod/${key} 1 --unchecked`);
  expect(keys.map(typeOf)).toEqual([json, 'application/yaml', 'application/toml', 'text/x-java-properties', '', '']);
});
