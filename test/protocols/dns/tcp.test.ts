import { once } from 'node:events';
import { type AddressInfo, connect, createServer, type Server, type Socket } from 'node:net';
import { afterEach, beforeEach, expect, test } from 'vitest';
import { DnsTcpConnection } from '../../../src/protocols/dns/tcp.js';
import { until } from '../../support/until.js';

let server: Server;
let caller: Socket;
/** The server side of the connection. */
let socket: Socket;

beforeEach(async () => {
  server = createServer();
  server.listen(0, '127.0.0.1');
  await once(server, 'listening');
  const accepted = once(server, 'connection');
  caller = connect((server.address() as AddressInfo).port, '127.0.0.1');
  [socket] = (await accepted) as [Socket];
});
afterEach(() => {
  caller.destroy();
  socket.destroy();
  server.close();
});

test('slow queries are answered in order across several event loop turns', async () => {
  let now = 0;
  let turn = 0;
  const turns: number[] = [];
  new DnsTcpConnection(
    socket,
    (query) => {
      now += 2;
      turns.push(turn);
      return Buffer.from(query);
    },
    () => now,
  );
  let ticking = true;
  const tick = () => {
    turn++;
    if (ticking) setImmediate(tick);
  };
  tick();
  try {
    const many = 100;
    const received: Buffer[] = [];
    caller.on('data', (bytes) => received.push(bytes));
    const questions = Buffer.concat(Array.from({ length: many }, (_, i) => Buffer.from([0, 1, i])));
    caller.write(questions);
    await until('all responses have arrived', () => Buffer.concat(received).length === questions.length);
    expect(Buffer.concat(received)).toEqual(questions);
    const perTurn = new Map<number, number>();
    for (const each of turns) perTurn.set(each, (perTurn.get(each) ?? 0) + 1);
    expect(Math.max(...perTurn.values())).toBeLessThanOrEqual(2 * 3);
  } finally {
    ticking = false;
  }
});

test('a client that keeps sending queries without reading is paused until it reads', async () => {
  const response = Buffer.alloc(60_000);
  const many = 500;
  let responses = 0;
  new DnsTcpConnection(socket, () => {
    responses++;
    return response;
  });
  caller.write(Buffer.concat(Array.from({ length: many }, () => Buffer.from([0, 1, 0]))));
  await until('the socket is backed up', () => socket.writableNeedDrain && socket.isPaused());
  expect(responses).toBeLessThan(many);
  expect(socket.writableLength).toBeLessThan(socket.writableHighWaterMark + 2 * response.length);
  caller.resume();
  await until('all queries have a response', () => responses === many);
});
