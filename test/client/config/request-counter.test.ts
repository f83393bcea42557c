/** Disconnects that only a raw socket can produce. The libraries' contract covers the other outcomes. */
import { once } from 'node:events';
import { createServer, type ServerResponse } from 'node:http';
import { type AddressInfo, connect, type Socket } from 'node:net';
import { setTimeout as pause } from 'node:timers/promises';
import { test } from 'vitest';
import { requestCounter } from '../../../src/client/config/request-counter.js';

const timeOut = (socket: Socket) => pause(950).then(() => socket.destroy());
const resetStream = async (socket: Socket, response: ServerResponse) => {
  response.write('first');
  await once(socket, 'data');
  socket.resetAndDestroy();
};

test.concurrent.for([
  ['a hung request with an unread body is an error', 'whole', timeOut, [true]],
  ['an abandoned upload is not counted', 'wh', timeOut, []],
  ['a stream that its caller resets is a success', 'whole', resetStream, [false]],
] as const)('%s', async ([, body, leave, expected], { expect, onTestFinished }) => {
  const failures: boolean[] = [];
  const server = createServer(requestCounter((hasFailed) => failures.push(hasFailed))).listen(0, '127.0.0.1');
  onTestFinished(() => server.close().closeAllConnections());
  await once(server, 'listening');
  const socket = connect((server.address() as AddressInfo).port, '127.0.0.1');
  socket.write(`POST / HTTP/1.1\r\nHost: a\r\nContent-Length: 5\r\n\r\n${body}`);
  const [, response] = await once(server, 'request');
  await Promise.all([once(response, 'close'), leave(socket, response)]);
  expect(failures).toEqual(expected);
});
