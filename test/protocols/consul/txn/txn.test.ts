import { afterEach, beforeEach, describe, expect, it, test } from 'vitest';
import { ConsulApi } from '../consul-api.js';

let consul: ConsulApi;
beforeEach(async () => {
  consul = await ConsulApi.start();
});
afterEach(() => consul.stop());

const base64 = (text: string) => Buffer.from(text).toString('base64');
const run = (...operations: readonly object[]) =>
  consul.put(
    'txn',
    operations.map((KV) => ({ KV })),
  );

describe('a txn', () => {
  it('applies all operations at one index and returns their results', async () => {
    const { status, json } = await run(
      { Verb: 'set', Key: 'a', Value: base64('1'), Flags: 5 },
      { Verb: 'cas', Key: 'b', Value: base64('2'), Index: 0 },
      { Verb: 'get', Key: 'a' },
      { Verb: 'get-or-empty', Key: 'q' },
    );
    expect(status).toBe(200);
    expect(json.Errors).toBeNull();
    const [a, b, read, none] = json.Results.map(({ KV }: { KV: object }) => KV);
    expect(a).toMatchObject({ Key: 'a', Value: null, Flags: 5 });
    expect(read).toMatchObject({ Value: base64('1'), ModifyIndex: a.ModifyIndex });
    expect(none).toMatchObject({ Key: 'q', Value: null, ModifyIndex: 0 });
    expect((await consul.get('kv/b')).json).toMatchObject([{ ModifyIndex: b.ModifyIndex, CreateIndex: a.ModifyIndex }]);
  });

  it.each(['delete', 'delete-tree'])('returns the stored indexes of a key that it sets after a %s', async (Verb) => {
    await consul.put('kv/a?flags=5', 'old');
    const { json } = await run({ Verb, Key: 'a' }, { Verb: 'set', Key: 'a' });
    expect([json.Results[0].KV]).toEqual((await consul.get('kv/a')).json);
  });

  it('reads its own writes', async () => {
    await consul.put('kv/t/b', 'old');
    const { json } = await run(
      { Verb: 'set', Key: 't/a', Value: base64('new') },
      { Verb: 'get-tree', Key: 't/' },
      { Verb: 'delete-tree', Key: 't/' },
      { Verb: 'get-tree', Key: 't/' },
    );
    expect(json.Results.map(({ KV }: { KV: { Key: string } }) => KV.Key)).toEqual(['t/a', 't/a', 't/b']);
    expect((await consul.get('kv/t/?keys')).status).toBe(404);
  });

  it('rejects cas 0 for a key that it has just written', async () => {
    const write = { Verb: 'set', Key: 'a', Value: base64('1') };
    expect((await run(write, { ...write, Verb: 'cas', Index: 0 })).status).toBe(409);
  });

  it('changes nothing if an operation fails, and reports every failure', async () => {
    const { status, json } = await run(
      { Verb: 'set', Key: 'a', Value: base64('1') },
      { Verb: 'get', Key: 'nope' },
      { Verb: 'check-index', Key: 'nope', Index: 3 },
    );
    expect(status).toBe(409);
    expect(json).toMatchObject({
      Results: null,
      Errors: [{ OpIndex: 1, What: 'key "nope" doesn\'t exist' }, { OpIndex: 2 }],
    });
    expect((await consul.get('kv/a')).status).toBe(404);
  });

  it('supports deletes, tree reads and locks', async () => {
    for (const key of ['t/1', 't/2', 'x']) await consul.put(`kv/${key}`, key);
    const session = await consul.session();
    const { json } = await run(
      { Verb: 'get-tree', Key: 't/' },
      { Verb: 'delete-tree', Key: 't/' },
      { Verb: 'lock', Key: 'x', Value: base64('held'), Session: session },
      { Verb: 'check-session', Key: 'x', Session: session },
      { Verb: 'check-not-exists', Key: 'y' },
    );
    expect(json.Results.map(({ KV }: { KV: { Key: string } }) => KV.Key)).toEqual(['t/1', 't/2', 'x', 'x']);
    expect((await consul.get('kv/?keys')).json).toEqual(['x']);
    expect((await run({ Verb: 'unlock', Key: 'x', Session: session })).status).toBe(200);
    expect((await run({ Verb: 'unlock', Key: 'x', Session: session })).status).toBe(409);
  });

  test('updates the checks of external nodes', async () => {
    const check = { CheckID: 'c', Name: 'c', Status: 'passing', ServiceID: 'db' };
    await consul.put('catalog/register', { Node: 'n', Address: '10.0.0.1', Service: { Service: 'db' }, Check: check });
    const cas = { Verb: 'cas', Check: { Node: 'n', CheckID: 'c', Status: 'critical', Output: 'down', ModifyIndex: 1 } };
    expect((await consul.put('txn', [{ Check: cas }])).status).toBe(409);
    const [{ ModifyIndex }] = (await consul.get('health/checks/db')).json;
    cas.Check.ModifyIndex = ModifyIndex;
    expect((await consul.put('txn', [{ Check: cas }])).status).toBe(200);
    expect((await consul.get('health/checks/db')).json).toMatchObject([{ Status: 'critical', Output: 'down' }]);
  });

  it('is limited to 128 operations', async () => {
    const operations = Array.from({ length: 129 }, (_, n) => ({ Verb: 'set', Key: String(n) }));
    expect((await run(...operations)).status).toBe(413);
    expect((await run(...operations.slice(1))).status).toBe(200);
    expect((await consul.put('txn', { a: 1 })).status).toBe(400);
  });
});

describe('events', () => {
  it('are kept for later reads, and wake blocking queries', async () => {
    const { json } = await consul.put('event/fire/deploy?node=local', 'now');
    expect(json).toMatchObject({ Name: 'deploy', Payload: base64('now'), NodeFilter: 'local', Version: 1 });
    const { json: list, headers } = await consul.get('event/list?name=deploy');
    expect(list).toMatchObject([{ ID: json.ID, LTime: 1 }]);
    const { response } = await consul.blockingQuery(`event/list?index=${headers.get('x-consul-index')}`);
    await consul.put('event/fire/other');
    expect((await response).json).toHaveLength(2);
  });

  it('are filtered by node, service and tag', async () => {
    await consul.put('agent/service/register', { Name: 'web', Tags: ['green'] });
    for (const filter of ['node=^other$', 'service=web&tag=blue', 'service=^we&tag=gre', 'service=db'])
      await consul.put(`event/fire/x?${filter}`);
    expect((await consul.get('event/list')).json).toMatchObject([{ ServiceFilter: '^we' }]);
    expect((await consul.put('event/fire/x?node=(')).status).toBe(400);
  });
});
