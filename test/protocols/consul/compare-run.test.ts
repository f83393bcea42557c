/** Tests the comparison tool itself against two small fake KV servers, without Consul. */
import { once } from 'node:events';
import { createServer, type Server as HttpServer } from 'node:http';
import { afterEach, expect, test } from 'vitest';
import { freePorts } from '../../support/ports.js';
import { Comparer } from './compare/run.js';
import { parseScript } from './compare/script.js';
import type { Server } from './server.js';

const running: HttpServer[] = [];
afterEach(async () => {
  for (const server of running.splice(0)) {
    server.closeAllConnections();
    server.close();
    await once(server, 'close');
  }
});

/** Starts a KV server that supports blocking queries. `first` is its initial index. */
async function startKeys(name: string, first: number, { cas = true } = {}): Promise<Server> {
  const keys = new Map<string, { value: string; index: number }>();
  let index = first;
  const wake: (() => void)[] = [];
  const server = createServer(async (request, response) => {
    const { pathname, searchParams } = new URL(request.url ?? '', 'http://server');
    const key = pathname.replace('/v1/kv/', '');
    const chunks: Buffer[] = [];
    for await (const chunk of request) chunks.push(chunk as Buffer);
    const answer = (status: number, body: string) =>
      response.writeHead(status, { 'Content-Type': 'application/json', 'X-Consul-Index': index }).end(body);
    if (request.method === 'PUT') {
      const wanted = searchParams.get('cas');
      if (cas && wanted !== null && Number(wanted) !== (keys.get(key)?.index ?? 0)) return answer(200, 'false');
      keys.set(key, { value: Buffer.concat(chunks).toString('base64'), index: ++index });
      for (const go of wake.splice(0)) go();
      return answer(200, 'true');
    }
    const known = () => keys.get(key)?.index ?? 0;
    if (searchParams.has('index') && Number(searchParams.get('index')) >= known())
      await new Promise<void>((resolve) => wake.push(resolve));
    const found = keys.get(key);
    if (!found) return answer(404, 'null');
    return answer(
      200,
      JSON.stringify([{ Key: key, Value: found.value, CreateIndex: found.index, ModifyIndex: found.index }]),
    );
  });
  const [port] = await freePorts(1);
  server.listen(port, '127.0.0.1');
  await once(server, 'listening');
  running.push(server);
  const nothing = () => Promise.resolve();
  return { name, url: `http://127.0.0.1:${port}`, output: '', settled: nothing, stop: nothing };
}

const script = parseScript(`
PUT /v1/kv/a one
GET /v1/kv/a
PUT /v1/kv/a?cas=$index(a) two
open w: GET /v1/kv/a?index=$index(a)&wait=20s
PUT /v1/kv/a three
answer w
PUT /v1/kv/a?cas=999999 four
`);

async function compare(servers: readonly [Server, Server]): Promise<readonly string[]> {
  const comparer = await Comparer.of(servers, { variables: {}, print: () => undefined });
  try {
    await comparer.run('keys', script);
    return comparer.result.differences;
  } finally {
    comparer.close();
  }
}

test('equivalent servers do not differ, whatever their initial index', async () => {
  expect(await compare([await startKeys('one', 1), await startKeys('other', 500)])).toEqual([]);
});

test('reports the call to which the servers respond differently', async () => {
  const found = await compare([await startKeys('one', 1), await startKeys('careless', 500, { cas: false })]);
  expect(found).toHaveLength(1);
  expect(found[0]).toContain('keys: PUT /v1/kv/a?cas=999999 four');
  expect(found[0]).toContain('body: false | true');
});

test('a round ends at the write that the servers disagree on, and is cleaned up', async () => {
  const servers = [await startKeys('one', 1), await startKeys('careless', 500, { cas: false })] as const;
  const comparer = await Comparer.of(servers, { variables: {}, print: () => undefined });
  try {
    const calls = parseScript('PUT /v1/kv/a?cas=7 one\nGET /v1/kv/a');
    await comparer.runRound('round', { seed: 1, calls, cleanup: parseScript('PUT /v1/kv/a clean') });
    await comparer.run('after', parseScript('GET /v1/kv/a'));
    expect(comparer.result).toMatchObject({ calls: 2, differences: [expect.stringContaining('body: false | true')] });
  } finally {
    comparer.close();
  }
});
