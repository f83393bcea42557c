/**
 * Guarantees of the retry loop in src/server/config/publish.ts. Races with schemas and layers are covered in their own
 * test files.
 */
import { Metadata } from '@grpc/grpc-js';
import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import { limits } from '../../../src/base/limits.js';
import { contentWorker } from '../../../src/server/config/content-worker.js';
import { kvService } from '../../../src/wire/proto/gen/etcd.js';
import { configService } from '../../../src/wire/proto/gen/quorate.js';
import { Users } from '../../support/users.js';
import { type Api, startApi } from '../api-client.js';

let api: Api;
beforeEach(async () => {
  api = await startApi();
});
afterEach(() => {
  vi.restoreAllMocks();
  return api.stop();
});

const put = { namespace: 'prod', key: 'a', value: Buffer.from('1') };

function setSchema(maximum: number): void {
  api.replica.apply({ kind: 'putSchema', namespace: 'prod', pattern: '*', text: JSON.stringify({ maximum }) });
}

it('keeps the order of documents and keys that are written on one connection', async () => {
  const { client } = api;
  await client.call(configService.put, put);
  const responses = await Promise.all(
    Array.from({ length: 20 }, (_, i) =>
      i % 2 === 0
        ? client.call(configService.put, put)
        : client.call(kvService.put, { key: Buffer.from('k'), value: put.value }),
    ),
  );
  const revisions = responses.map(({ header }) => Number(header?.revision));
  expect(revisions).toEqual(revisions.map((_, i) => Number(revisions[0]) + i));
});

it.each([false, true])('catches up before it denies a put (with a schema: %s)', async (hasSchema) => {
  const { replica, client } = api;
  if (hasSchema) setSchema(5);
  const users = new Users(replica).enable();
  const { name, secret } = users.with('config read prod');
  vi.spyOn(replica, 'readBarrier').mockImplementationOnce((...barrier) => {
    users.grant(name, 'config write prod');
    return replica.readBarrier(...barrier);
  });
  const metadata = Metadata.fromHttp2Headers({ authorization: `Bearer ${secret}` });
  expect(await client.call(configService.put, put, {}, metadata)).toMatchObject({ version: 1 });
});

it('does not write for a client that left while the document was being checked', async () => {
  const { client, server } = api;
  setSchema(5);
  let cancel = () => {};
  const run = vi.spyOn(contentWorker, 'run').mockImplementationOnce(async (...job) => {
    cancel();
    await vi.waitFor(() => expect(server.calls.open.size).toBe(0), 60_000);
    return contentWorker.run(...job);
  });
  const sent = client.send(configService.put.path, configService.put.request.encode(put), {}, (cancelCall) => {
    cancel = cancelCall;
  });
  await expect(sent).rejects.toBeDefined();
  await run.mock.results[0]?.value;
  expect(await client.call(configService.put, put)).toMatchObject({ version: 1 });
});

it('gives up if every attempt is stale, and the request ID can be used again', async () => {
  const { replica, client } = api;
  const request = { ...put, requestId: 'the-same-request' };
  const submit = replica.submit.bind(replica);
  let attempts = 0;
  const overtaken = vi.spyOn(replica, 'submit').mockImplementation((...submitted) => {
    setSchema(++attempts);
    return submit(...submitted);
  });
  expect(await client.failure(configService.put, request)).toMatchObject({ reason: 'PUBLICATION_STALE' });
  expect(attempts).toBe(limits.prepareAttempts);
  overtaken.mockRestore();
  expect(await client.call(configService.put, request)).toMatchObject({ version: 1 });
});
