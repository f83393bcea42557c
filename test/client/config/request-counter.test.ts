/** Disconnects that only a raw socket can produce. The libraries' contract covers the other outcomes. */
import { once } from 'node:events';
import { createServer, type ServerResponse } from 'node:http';
import { type AddressInfo, connect, type Socket } from 'node:net';
import { setTimeout as pause } from 'node:timers/promises';
import { test } from 'vitest';
import { HangLimit } from '../../../src/client/config/hang-limit.js';
import { requestCounter } from '../../../src/client/config/request-counter.js';

const timeOut = (socket: Socket) => pause(950).then(() => socket.destroy());
const resetStream = async (socket: Socket, response: ServerResponse) => {
  response.write('first');
  await once(socket, 'data');
  socket.resetAndDestroy();
};

test('the limit for hung requests follows the recent 99th percentile', ({ expect }) => {
  const limit = new HangLimit();
  const after = (requests: number, ms: number) => {
    for (let n = 0; n < requests; n++) limit.learn(ms);
    return limit.ms;
  };
  expect([after(19, 50), after(181, 50)]).toEqual([35_000, 5_000]);
  expect([after(2, 8_000), after(1, 8_000), after(500, 600_000)]).toEqual([5_000, 32_768, 131_072]);
  expect(after(4_000, 50)).toBe(5_000);
});

test('the disconnect threshold follows the recent 95th percentile, from 100 to 900 ms', ({ expect }) => {
  const limit = new HangLimit();
  const after = (requests: number, ms: number) => {
    for (let n = 0; n < requests; n++) limit.learn(ms);
    return limit.disconnectMs;
  };
  expect([after(19, 1), after(1, 1), after(75, 50)]).toEqual([900, 100, 128]);
  expect([after(5, 2_000), after(1, 2_000)]).toEqual([128, 900]);
});

test.concurrent.for([
  ['a hung request with an unread body is an error', 'whole', timeOut, ['hung']],
  ['an abandoned upload is not counted', 'wh', timeOut, []],
  ['a stream that its caller resets is a success', 'whole', resetStream, ['succeeded']],
] as const)('%s', async ([, body, leave, expected], { expect, onTestFinished }) => {
  const outcomes: string[] = [];
  const server = createServer(requestCounter(({ outcome }) => outcomes.push(outcome))).listen(0, '127.0.0.1');
  onTestFinished(() => server.close().closeAllConnections());
  await once(server, 'listening');
  const socket = connect((server.address() as AddressInfo).port, '127.0.0.1');
  socket.write(`POST / HTTP/1.1\r\nHost: a\r\nContent-Length: 5\r\n\r\n${body}`);
  const [, response] = await once(server, 'request');
  await Promise.all([once(response, 'close'), leave(socket, response)]);
  expect(outcomes).toEqual(expected);
});
