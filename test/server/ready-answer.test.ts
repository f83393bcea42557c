/** A ready answer goes past node's ServerResponse: here it shows if a release of node takes that differently. */
import { once } from 'node:events';
import { createServer } from 'node:http';
import { type AddressInfo, connect } from 'node:net';
import { expect, it, onTestFinished } from 'vitest';
import { limits } from '../../src/base/limits.js';
import { ReadyAnswer } from '../../src/server/http/ready-answer.js';
import { until } from '../support/until.js';

async function start(keepAliveTimeout: number = limits.httpIdleMs) {
  const answer = new ReadyAnswer(200, { 'x-a': 'b' }, Buffer.from('bödy'));
  const seen = { text: '', straight: [] as boolean[], closed: 0 };
  const server = createServer({ keepAliveTimeout }, (request, response) => {
    response.on('close', () => seen.closed++);
    if (request.url === '/closing') response.setHeader('connection', 'close');
    const isWritten = request.url !== '/usual' && answer.writeTo(response);
    seen.straight.push(isWritten);
    if (!isWritten)
      response.writeHead(200, { ...answer.headers, 'content-length': answer.body.length }).end(answer.body);
  }).listen(0, '127.0.0.1');
  await once(server, 'listening');
  const socket = connect((server.address() as AddressInfo).port, '127.0.0.1').setEncoding('utf8');
  socket.on('data', (part: string) => {
    seen.text += part;
  });
  onTestFinished(() => {
    socket.destroy();
    server.close();
  });
  const ask = async (...heads: string[]) => {
    seen.text = '';
    socket.write(heads.map((head) => `${head}\r\nhost: x\r\n\r\n`).join(''));
    await until('all is answered', () => seen.text.split('\r\n\r\n').length > heads.length);
    return seen.text.replace(/Date: .* GMT/g, 'Date');
  };
  return { server, socket, seen, ask };
}

const get = 'GET / HTTP/1.1';

it('has the bytes that node would write, closes its response, and leaves the connection usable', async () => {
  const { seen, ask } = await start();
  const first = await ask(get);
  expect(await ask('GET /usual HTTP/1.1')).toBe(first);
  expect(await ask(get)).toBe(first);
  expect(seen).toMatchObject({ straight: [true, false, true], closed: 3 });
  expect(await ask(get, get, get)).toBe(first.repeat(3));
});

it.each(['HEAD / HTTP/1.1', 'GET / HTTP/1.0', `${get}\r\nconnection: close`, 'GET /closing HTTP/1.1'])(
  'leaves %j to node',
  async (head) => {
    const { seen, ask } = await start();
    await ask(head);
    expect(seen.straight).toEqual([false]);
  },
);

it('leaves a connection that is cut when it rests for too long', async () => {
  const { socket, ask } = await start(1);
  await ask(get);
  await until('it is cut', () => socket.destroyed);
});

it('leaves a connection that is cut when the server closes', async () => {
  const { server, socket, ask } = await start(0);
  await ask(get);
  server.close();
  await until('it is cut', () => socket.destroyed);
});
