/** Tests dynamic table size updates after a client changes SETTINGS_HEADER_TABLE_SIZE (RFC 7541 §4.2). */
import { once } from 'node:events';
import { connect } from 'node:http2';
import { afterEach, beforeEach, expect, test } from 'vitest';
import { Flag, FrameType, Setting } from '../../../src/net/grpc/frames.js';
import { OK } from '../../../src/net/grpc/status.js';
import { TestGrpcServer } from '../../support/grpc-server.js';
import { until } from '../../support/until.js';
import { tableSize } from './hpack-encoder.js';
import { TestMethods } from './methods.js';
import { headers, RawClient, request, settings } from './raw-client.js';

let server: TestGrpcServer;
let methods: TestMethods;
let client: RawClient;
beforeEach(async () => {
  server = await TestGrpcServer.start();
  methods = new TestMethods(server.server);
  client = await RawClient.open(server.port);
});
afterEach(() => {
  client.close();
  server.stop();
});

const hello = Buffer.from('hello');
const sized = (bytes: number) => settings([Setting.HEADER_TABLE_SIZE, bytes]);

/** Returns the bytes before the status in a response's first header block. */
async function updatesOf(stream: number): Promise<Buffer | undefined> {
  await client.trailers(stream);
  const block = client.of(stream, FrameType.HEADERS)[0]?.payload;
  return block?.subarray(0, block.indexOf(0x88));
}

test.each<[what: string, changes: Buffer, told: readonly number[]]>([
  ['nothing without a change', Buffer.alloc(0), []],
  ['nothing for a larger size', sized(65_536), []],
  ['the new size when it is smaller', sized(1_024), [1_024]],
  ['a size of 0', sized(0), [0]],
  ['the smallest and the last of several', Buffer.concat([sized(2_048), sized(100), sized(3_000)]), [100, 3_000]],
  [
    'the smallest and the last of several in one frame',
    settings([Setting.HEADER_TABLE_SIZE, 0], [Setting.HEADER_TABLE_SIZE, 4_096]),
    [0, 4_096],
  ],
  ['one size when the last is the smallest', Buffer.concat([sized(2_048), sized(100)]), [100]],
])('the next header block signals %s', async (_what, changes, told) => {
  client.send(changes, request(1, '/test/Echo', hello), request(3, '/test/Echo', hello));
  expect(await updatesOf(1)).toEqual(Buffer.concat(told.map(tableSize)));
  expect(await updatesOf(3)).toEqual(Buffer.alloc(0));
});

test('compares a new size with the last size signaled', async () => {
  client.send(sized(1_024), request(1, '/test/Echo', hello), sized(2_048), request(3, '/test/Echo', hello));
  expect(await updatesOf(1)).toEqual(tableSize(1_024));
  expect(await updatesOf(3)).toEqual(Buffer.alloc(0));
  client.send(sized(512), request(5, '/test/Echo', hello));
  expect(await updatesOf(5)).toEqual(tableSize(512));
});

test('signals the size in trailers, errors and HTTP rejections too', async () => {
  client.send(headers(1, '/test/Stream'));
  const call = await until('the call has arrived', () => methods.streams[0]);
  call.send(hello);
  client.send(sized(3_000));
  await client.settled();
  call.end({ code: OK, details: '' });
  await client.trailers(1);
  expect(client.of(1, FrameType.HEADERS)[1]?.payload.subarray(0, 3)).toEqual(tableSize(3_000));
  client.send(sized(2_000), request(3, '/test/Fail', hello));
  expect(await updatesOf(3)).toEqual(tableSize(2_000));
  client.send(sized(1_000), headers(5, '/test/Echo', { 'content-type': 'text/plain' }, Flag.END_STREAM));
  await client.trailers(5);
  expect(client.of(5, FrameType.HEADERS)[0]?.payload.subarray(0, 3)).toEqual(tableSize(1_000));
});

test('works with a client that requires the update (nghttp2)', async () => {
  const session = connect(`http://127.0.0.1:${server.port}`);
  const call = async (): Promise<number | undefined> => {
    const stream = session.request({ ':method': 'POST', ':path': '/test/Echo', 'content-type': 'application/grpc' });
    stream.end(Buffer.from([0, 0, 0, 0, 1, 7]));
    let status: number | undefined;
    stream.on('response', (head) => {
      status = head[':status'];
    });
    stream.resume();
    await once(stream, 'close');
    return status;
  };
  try {
    expect(await call()).toBe(200);
    for (const headerTableSize of [1_000, 0, 4_096, 100]) {
      await new Promise<void>((resolve) => session.settings({ headerTableSize }, () => resolve()));
      expect(await call()).toBe(200);
    }
  } finally {
    session.destroy();
  }
});
