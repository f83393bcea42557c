import { once } from 'node:events';
import { Client, credentials, Metadata } from '@grpc/grpc-js';
import { afterEach, beforeEach, expect, test } from 'vitest';
import { Code, QuorateError } from '../../../src/base/errors.js';
import { limits } from '../../../src/base/limits.js';
import type { StreamCall } from '../../../src/net/grpc/call.js';
import { GrpcMessageStream } from '../../../src/server/call/message-stream.js';
import { TestGrpcServer } from '../../support/grpc-server.js';
import { until } from '../../support/until.js';
import { collect } from '../api-client.js';

const bytes = (buffer: Buffer): Buffer => buffer;
let server: TestGrpcServer;
let client: Client;
let accepted: Promise<StreamCall>;

beforeEach(async () => {
  server = await TestGrpcServer.start();
  accepted = new Promise((resolve) => {
    server.server.register('/a/b', { kind: 'serverStream', onCall: (_request, call) => resolve(call) });
  });
  client = new Client(`127.0.0.1:${server.port}`, credentials.createInsecure());
});
afterEach(() => {
  client.close();
  server.stop();
});

const open = () => client.makeServerStreamRequest('/a/b', bytes, bytes, Buffer.alloc(0), new Metadata());

test('messages arrive in order, and writes after the end are dropped', async () => {
  const collected = collect(open());
  const stream = new GrpcMessageStream(await accepted);
  for (const text of ['a', '', 'c']) expect(stream.write(Buffer.from(text))).toBe(true);
  stream.end();
  expect(stream.write(Buffer.from('late'))).toBe(false);
  stream.end(new QuorateError('BUG', 'late'));
  const { messages, error } = await collected;
  expect(messages.map(String)).toEqual(['a', '', 'c']);
  expect(error).toBeUndefined();
});

test('an error arrives after earlier messages, with its code and reason', async () => {
  const collected = collect(open());
  const stream = new GrpcMessageStream(await accepted);
  stream.write(Buffer.from('a'));
  stream.end(new QuorateError('REVISION_COMPACTED', 'gone', { compacted: '5' }));
  const { messages, error } = await collected;
  expect(messages.map(String)).toEqual(['a']);
  expect(error).toEqual({
    code: Code.OUT_OF_RANGE,
    text: 'gone',
    reason: 'REVISION_COMPACTED',
    metadata: { compacted: '5' },
  });
});

test('a client that stops reading causes backpressure until it resumes', async () => {
  const incoming = open();
  const stream = new GrpcMessageStream(await accepted);
  let drains = 0;
  stream.onDrain(() => drains++);
  const message = Buffer.alloc(64 * 1024);
  stream.write(message);
  await once(incoming, 'data');
  incoming.pause();
  let written = 1;
  // Flow control windows and socket buffers absorb some data before the queue grows.
  await until('the queue is full', () => {
    while (stream.write(message)) if (++written % 8 === 0) return false;
    written++;
    return true;
  });
  const drainsBefore = drains;
  expect(stream.write(message)).toBe(false);
  let received = 1;
  incoming.on('data', () => received++);
  incoming.resume();
  await until('it is drained', () => drains === drainsBefore + 1);
  stream.end();
  await once(incoming, 'end');
  expect(received).toBe(written + 1);
});

test('a single message larger than the queue limit is still delivered', async () => {
  const incoming = open();
  const stream = new GrpcMessageStream(await accepted);
  const drained = new Promise<void>((resolve) => stream.onDrain(resolve));
  expect(stream.write(Buffer.alloc(2 * limits.watchQueueBytes))).toBe(false);
  const [message] = (await once(incoming, 'data')) as [Buffer];
  expect(message.length).toBe(2 * limits.watchQueueBytes);
  await drained;
  const ended = once(incoming, 'end');
  stream.end();
  await ended;
});
