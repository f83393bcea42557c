import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { type AddressInfo, connect, createServer, type Socket } from 'node:net';
import { TLSSocket } from 'node:tls';
import { expect, it, onTestFinished } from 'vitest';
import { beginWrite, bytesWrittenTo, endWrite } from '../../src/server/straight-write.js';
import { until } from '../support/until.js';

async function connected() {
  const server = createServer().listen(0, '127.0.0.1');
  await once(server, 'listening');
  const reader = connect((server.address() as AddressInfo).port, '127.0.0.1').on('error', () => {});
  const [socket] = (await once(server, 'connection')) as [Socket];
  socket.on('error', () => {});
  onTestFinished(() => {
    reader.destroy();
    socket.destroy();
    server.close();
  });
  const received = async (length: number): Promise<Buffer> => {
    const parts: Buffer[] = [];
    reader.on('data', (part: Buffer) => parts.push(part));
    await until('all has come', () => reader.bytesRead >= length);
    return Buffer.concat(parts);
  };
  return { socket, reader, received };
}

const ended = (socket: Socket, bytes: Uint8Array, taken: number) =>
  new Promise((resolve) => endWrite(socket, bytes, taken, resolve));

const word = Buffer.from('word');
/** More than the system takes at once. */
const much = randomBytes(2 ** 24);

it('sends with its first step, and counts with the second', async () => {
  const { socket, received } = await connected();
  expect(beginWrite(socket, word)).toBe(4);
  expect(await received(4)).toEqual(word);
  expect(await ended(socket, word, 4)).toBeFalsy();
  expect(bytesWrittenTo(socket)).toBe(4);
});

it('leaves the rest to the stream, and does not overtake that', async () => {
  const { socket, received } = await connected();
  const taken = beginWrite(socket, much);
  expect(taken > 0 && taken < much.length).toBe(true);
  void ended(socket, much, taken);
  expect(beginWrite(socket, word)).toBe(0);
  void ended(socket, word, 0);
  expect((await received(much.length + 4)).equals(Buffer.concat([much, word]))).toBe(true);
  expect(bytesWrittenTo(socket)).toBe(much.length + 4);
});

it('writes nothing past a cork', async () => {
  const { socket } = await connected();
  socket.cork();
  socket.write(word);
  expect(beginWrite(socket, word)).toBe(0);
});

it('writes nothing when the system has no room, or the other end is gone', async () => {
  const { socket, reader } = await connected();
  while (beginWrite(socket, much) > 0);
  reader.resetAndDestroy();
  expect(beginWrite(socket, much)).toBe(0);
  await ended(socket, much, 0);
  expect(socket.destroyed).toBe(true);
});

it.each(['end', 'destroy'] as const)('writes nothing after %s()', async (close) => {
  const { socket } = await connected();
  socket[close]();
  expect(beginWrite(socket, word)).toBe(0);
});

it('writes nothing below TLS', async () => {
  const secure = new TLSSocket((await connected()).socket, { isServer: true }).on('error', () => {});
  onTestFinished(() => void secure.destroy());
  expect(beginWrite(secure, word)).toBe(0);
});
