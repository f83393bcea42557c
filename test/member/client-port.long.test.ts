import { once } from 'node:events';
import { connect as connectHttp2 } from 'node:http2';
import { type AddressInfo, connect as connectTcp, createServer, type Server, type Socket } from 'node:net';
import { afterEach, beforeEach, describe, expect, test, vi } from 'vitest';
import { Code, ExitCode, FatalError } from '../../src/base/errors.js';
import { limits } from '../../src/base/limits.js';
import { type Log, silentLog } from '../../src/base/log.js';
import { kvService } from '../../src/wire/proto/gen/etcd.js';
import { clusterService, configService, PutConfigRequest, registryService } from '../../src/wire/proto/gen/quorate.js';
import { type Api, ApiClient, apiServer, collect, startApi, type WireError } from '../server/api-client.js';
import { HttpStream, post } from '../server/http/http-client.js';
import { until } from '../support/until.js';

let api: Api;
const errors: { fields: Record<string, unknown>; message: string }[] = [];
const log: Log = { ...silentLog, error: (fields, message) => void errors.push({ fields, message }) };
beforeEach(async () => {
  errors.length = 0;
  api = await startApi(log);
});
afterEach(() => api.stop());

const document = { namespace: 'prod', key: 'a' };

describe('the client port', () => {
  test('fails with the address and exit code PORT if it is in use', async () => {
    const other = createServer().listen(0, '127.0.0.1');
    await once(other, 'listening');
    try {
      const taken = other.address();
      const port = typeof taken === 'object' && taken ? taken.port : 0;
      const address = `127.0.0.1:${port}`;
      const server = apiServer(api.replica, { address, log });
      const error = await server.start().catch((thrown: unknown) => thrown);
      expect(error).toBeInstanceOf(FatalError);
      expect(error).toMatchObject({
        exitCode: ExitCode.PORT,
        message: `cannot listen on the client address ${address}: the address is already in use: stop the other process or change the client address in the settings`,
      });
      await server.stop(0);
    } finally {
      other.close();
    }
  });

  test('fails with a clear error if its address is not local', async () => {
    // A documentation address (RFC 5737), which no host has.
    const server = apiServer(api.replica, { address: '192.0.2.1:7101', log });
    await expect(server.start()).rejects.toThrow(/^cannot listen on the client address 192\.0\.2\.1:7101: /);
  });

  test.each([
    ['random bytes', Buffer.from(Array.from({ length: 4_096 }, (_, i) => (i * 197 + 31) % 256))],
    ['HTTP/1.1', Buffer.from('GET / HTTP/1.1\r\nhost: x\r\n\r\n')],
    ['a good preface and then garbage', Buffer.from(`PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n${'\xff'.repeat(500)}`, 'latin1')],
    ['nothing', Buffer.alloc(0)],
  ])('survives %s and keeps serving other clients', async (_what, garbage) => {
    const socket = connectTcp(api.server.port, '127.0.0.1');
    socket.on('error', () => {});
    await once(socket, 'connect');
    socket.write(garbage);
    socket.end();
    await api.client.call(configService.put, document);
    socket.resume();
    if (!socket.destroyed) await once(socket, 'close');
    expect((await api.client.call(configService.get, document)).document?.version).toBe(1);
    expect(errors).toEqual([]);
  });

  test('answers a plain HTTP/2 request that is not gRPC with 415', async () => {
    const session = connectHttp2(`http://127.0.0.1:${api.server.port}`);
    try {
      const request = session.request({ ':method': 'POST', ':path': '/quorate.v1.ConfigService/Put' });
      request.end('{}');
      const [headers] = (await once(request, 'response')) as [Record<string, unknown>];
      expect(headers[':status']).toBe(415);
      request.close();
    } finally {
      session.destroy();
    }
  });
});

/** A proxy that forwards client data in packets of `size` bytes. */
function slowProxy(port: number, size: number): Server {
  return createServer({ noDelay: true }, (client) => {
    const upstream = connectTcp({ port, host: '127.0.0.1', noDelay: true });
    upstream.on('error', () => client.destroy()).on('close', () => client.destroy());
    client.on('error', () => upstream.destroy()).on('close', () => upstream.destroy());
    upstream.pipe(client);
    const pieces: Buffer[] = [];
    const next = (): void => {
      const piece = pieces.shift();
      if (piece) upstream.write(piece, () => setImmediate(next));
    };
    client.on('data', (bytes) => {
      const idle = pieces.length === 0;
      for (let at = 0; at < bytes.length; at += size) pieces.push(bytes.subarray(at, at + size));
      if (idle) next();
    });
  }).listen(0, '127.0.0.1');
}

describe('gRPC and HTTP/1.1', () => {
  test('share one port and one key space', async () => {
    await api.client.call(kvService.put, { key: Buffer.from('a'), value: Buffer.from('1') });
    const { text } = await post(api.server.port, '/v3/kv/range', '{"key":"YQ=="}');
    expect(JSON.parse(text)).toMatchObject({ kvs: [{ key: 'YQ==', value: 'MQ==' }] });
  });

  test.each([1, 7])('are distinguished when they arrive in packets of %i bytes', async (size) => {
    const proxy = slowProxy(api.server.port, size);
    await once(proxy, 'listening');
    const { port } = proxy.address() as AddressInfo;
    const client = new ApiClient(port);
    try {
      await client.call(configService.put, document);
      expect((await client.call(configService.get, document)).document?.version).toBe(1);
      expect((await post(port, '/v3/kv/put', '{"key":"YQ=="}')).status).toBe(200);
    } finally {
      client.close();
      proxy.close();
    }
  });
});

describe('a call', () => {
  test('with an undecodable message fails with INVALID_FIELD', async () => {
    const { path } = configService.put;
    for (const bytes of [Buffer.from([0xff, 0xff]), Buffer.from([0x0a, 0x7f]), Buffer.alloc(64, 0x0f)]) {
      const failed: unknown = await api.client.send(path, bytes).catch((error: unknown) => error);
      expect(failed).toMatchObject({ code: Code.INVALID_ARGUMENT, reason: 'INVALID_FIELD' });
    }
    expect(errors).toEqual([]);
  });

  test('with a 64-bit number beyond the safe integer range fails with INVALID_FIELD', async () => {
    const huge = Buffer.concat([PutConfigRequest.encode(document), Buffer.from([0x28, ...Array(8).fill(0xff), 0x7f])]);
    const failed: unknown = await api.client.send(configService.put.path, huge).catch((error: unknown) => error);
    expect(failed).toMatchObject({ code: Code.INVALID_ARGUMENT, reason: 'INVALID_FIELD' });
  });

  test('with unknown fields from a newer client succeeds', async () => {
    const newer = Buffer.concat([PutConfigRequest.encode(document), Buffer.from([0xf8, 0x07, 1])]);
    await api.client.send(configService.put.path, newer);
    expect((await api.client.call(configService.get, document)).document?.version).toBe(1);
  });

  test('over the message size limit fails with RESOURCE_EXHAUSTED without affecting others', async () => {
    const value = Buffer.alloc(limits.clientMessageBytes + 1);
    const [failed] = await Promise.all([
      api.client.failure(configService.put, { ...document, value }),
      api.client.call(configService.put, { ...document, key: 'b' }),
    ]);
    expect(failed.code).toBe(Code.RESOURCE_EXHAUSTED);
    expect(api.replica.submitted).toHaveLength(1);
  });

  test('to an unknown method fails with UNIMPLEMENTED', async () => {
    const failed: unknown = await api.client.send('/quorate.v1.ConfigService/Nope', Buffer.alloc(0)).catch((e) => e);
    expect(failed).toMatchObject({ code: Code.UNIMPLEMENTED });
  });

  test('that hits a bug fails with INTERNAL and is logged, and the member keeps running', async () => {
    const { machine } = api.replica;
    vi.spyOn(machine, 'config').mockImplementationOnce(() => {
      throw new TypeError('a slip');
    });
    expect(await api.client.failure(configService.get, document)).toMatchObject({
      code: Code.INTERNAL,
      reason: 'BUG',
      text: expect.not.stringContaining('a slip') as string,
    });
    expect(errors).toHaveLength(1);
    expect(errors[0]?.fields).toMatchObject({
      err: { message: 'a slip' },
      task: 'requests',
      subject: configService.get.path,
    });
    await api.client.call(configService.put, document);
  });

  test('that hits corrupt data reports a fatal error and fails with MEMBER_STOPPING', async () => {
    const fatal: FatalError[] = [];
    const server = apiServer(api.replica, {
      address: '127.0.0.1:0',
      log,
      onFatal: (error) => fatal.push(error),
    });
    await server.start();
    const client = new ApiClient(server.port);
    try {
      const damage = new FatalError('a record is damaged', ExitCode.DATA);
      api.replica.machine.config = () => {
        throw damage;
      };
      expect(await client.failure(configService.get, document)).toMatchObject({
        code: Code.UNAVAILABLE,
        reason: 'MEMBER_STOPPING',
      });
      expect(fatal).toEqual([damage]);
    } finally {
      client.close();
      await server.stop(0);
    }
  });
});

describe('without a quorum', () => {
  beforeEach(() => {
    api.replica.quorum = false;
  });

  test.each([
    ['a write', () => api.client.failureWithin(1_000, configService.put, document)],
    ['a linearizable read', () => api.client.failureWithin(1_000, configService.get, document)],
    [
      'a read that waits for a revision',
      () =>
        api.client.failureWithin(1_000, configService.get, {
          ...document,
          read: { consistency: 1, minRevision: 1_000 },
        }),
    ],
  ])('%s fails with NO_QUORUM shortly before its deadline', async (_what, call) => {
    const started = performance.now();
    expect(await call()).toMatchObject({ code: Code.UNAVAILABLE, reason: 'NO_QUORUM' });
    // The member responds 100 ms before the deadline.
    expect(performance.now() - started).toBeGreaterThan(850);
  });

  test('a serializable read succeeds', async () => {
    api.replica.apply({
      kind: 'configPublish',
      changes: [{ ...document, content: { value: Buffer.from('x'), contentType: '', sha256: '' }, ifVersion: 0 }],
      preconditions: [],
      author: '',
      comment: '',
      publishedAtMs: 1,
    });
    const { document: found } = await api.client.call(configService.get, { ...document, read: { consistency: 1 } });
    expect(found?.value.toString()).toBe('x');
  });

  test('a pending write succeeds when the quorum returns', async () => {
    const write = api.client.call(configService.put, document, { deadline: Date.now() + 60_000 });
    await until('the write waits', () => api.replica.waiting === 1);
    api.replica.quorum = true;
    expect((await write).version).toBe(1);
  });

  test('a canceled request stops waiting', async () => {
    let cancel: () => void = () => {};
    const bytes = PutConfigRequest.encode(document);
    const write = api.client.send(configService.put.path, bytes, {}, (given) => {
      cancel = given;
    });
    const failed = write.catch((error: unknown) => error);
    await until('the write waits', () => api.replica.waiting === 1);
    cancel();
    expect(await failed).toMatchObject({ code: Code.CANCELLED });
    await until('it waits no longer', () => api.replica.waiting === 0);
  });
});

test('a serializable read with min_revision waits until the member has reached it', async () => {
  const { header } = await api.client.call(configService.put, document);
  const minRevision = (header?.revision ?? 0) + 1;
  const read = api.client.call(configService.get, { ...document, read: { consistency: 1, minRevision } });
  await until('the read waits', () => api.replica.waiting === 1);
  await api.client.call(configService.put, document);
  expect((await read).document?.version).toBe(2);
});

describe('stop', () => {
  /** A grace period so long that a test times out if stop() waits for it. */
  const longGraceMs = 3_600_000;

  test('lets an in-flight call finish', async () => {
    api.replica.quorum = false;
    const write = api.client.call(configService.put, document);
    await until('the write waits', () => api.replica.waiting === 1);
    const stopped = api.server.stop(longGraceMs);
    api.replica.quorum = true;
    expect((await write).version).toBe(1);
    await stopped;
  });

  test('fails in-flight calls with MEMBER_STOPPING when the grace period ends', async () => {
    api.replica.quorum = false;
    const write = api.client.failure(configService.put, document);
    await until('the write waits', () => api.replica.waiting === 1);
    await api.server.stop(100);
    expect(await write).toMatchObject({ code: Code.UNAVAILABLE, reason: 'MEMBER_STOPPING' });
    expect(api.replica.waiting).toBe(0);
  });

  test('ends open streams with MEMBER_STOPPING immediately, even with calls in flight', async () => {
    const watch = collect(api.client.serverStream(configService.watch, { namespace: 'prod' }));
    await until('the watch is open', () => api.replica.hub.size === 1);
    api.replica.quorum = false;
    const write = api.client.call(configService.put, document);
    const keepAlive = api.client.bidi(registryService.keepAlive);
    const kept = collect(keepAlive);
    keepAlive.write({ lease: 'ab' });
    await until('both wait', () => api.replica.waiting === 2);
    const stopped = api.server.stop(10_000);
    expect((await watch).error).toMatchObject({ code: Code.UNAVAILABLE, reason: 'MEMBER_STOPPING' });
    expect((await kept).error).toMatchObject({ code: Code.UNAVAILABLE, reason: 'MEMBER_STOPPING' });
    expect(api.replica.hub.size).toBe(0);
    api.replica.quorum = true;
    await write;
    await stopped;
  });

  test('rejects new calls', async () => {
    api.replica.quorum = false;
    const write = api.client.call(configService.put, document);
    await until('the write waits', () => api.replica.waiting === 1);
    const stopped = api.server.stop(10_000);
    expect((await api.client.failure(configService.get, document)).code).toBe(Code.UNAVAILABLE);
    api.replica.quorum = true;
    await write;
    await stopped;
  });

  test('does not wait for idle or silent connections', async () => {
    const silent: Socket = connectTcp(api.server.port, '127.0.0.1');
    silent.on('error', () => {});
    await once(silent, 'connect');
    await api.client.call(configService.put, document);
    // This request uses fetch, which keeps its connection alive.
    await post(api.server.port, '/v3/kv/put', '{"key":"YQ=="}');
    await api.server.stop(longGraceMs);
    silent.destroy();
  });

  test('lets an in-flight HTTP/1.1 request finish and then closes its connection', async () => {
    api.replica.quorum = false;
    const write = post(api.server.port, '/v3/kv/put', '{"key":"YQ=="}');
    await until('the write waits', () => api.replica.waiting === 1);
    const stopped = api.server.stop(longGraceMs);
    api.replica.quorum = true;
    expect((await write).status).toBe(200);
    await stopped;
  });

  test('ends HTTP/1.1 streams immediately and other requests when the grace period ends', async () => {
    const watch = new HttpStream(api.server.port, '/v3/watch').end('{"create_request":{"key":"YQ=="}}');
    await watch.chunk(0);
    api.replica.quorum = false;
    const write = post(api.server.port, '/v3/kv/put', '{"key":"YQ=="}');
    await until('the write waits', () => api.replica.waiting === 1);
    const stopped = api.server.stop(300);
    await watch.untilEnd();
    expect(await watch.message(1)).toMatchObject({ error: { grpc_code: 14 } });
    expect(api.replica.waiting).toBe(1);
    expect((await write).status).toBe(503);
    await stopped;
  });

  test('is idempotent, and a no-op before start', async () => {
    const never = apiServer(api.replica, { address: '127.0.0.1:0', log });
    await never.stop(1_000);
    await Promise.all([api.server.stop(10), api.server.stop(10)]);
    const failed: WireError = await api.client.failure(clusterService.listMembers, {});
    expect(failed.code).toBe(Code.UNAVAILABLE);
  });
});
