/** A peer's responses are untrusted: a bad one fails its request and nothing else. */
import { once } from 'node:events';
import { createServer, type RequestListener, type ServerResponse } from 'node:http';
import { createServer as createSecureServer } from 'node:https';
import type { AddressInfo } from 'node:net';
import { gzipSync } from 'node:zlib';
import { expect, it, onTestFinished } from 'vitest';
import { PeerClient } from '../../../src/protocols/eureka/peers/peer-client.js';
import { authority, memberTexts } from '../../support/certificates.js';
import { overrideLimit } from '../../support/override-limit.js';
import { until } from '../../support/until.js';
import { instance } from './rest.js';

async function clientOf(listener: RequestListener, tls?: { cert: string; key: string }) {
  const server = tls ? createSecureServer(tls, listener) : createServer(listener);
  const connections = { opened: 0, closed: 0 };
  server.on('connection', (socket) => {
    connections.opened++;
    socket.on('close', () => connections.closed++);
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const peer = new PeerClient(`http${tls ? 's' : ''}://127.0.0.1:${(server.address() as AddressInfo).port}/eureka`);
  onTestFinished(() => {
    peer.abort();
    server.close().closeAllConnections();
  });
  return { peer, connections };
}

const instances = Array.from({ length: 2_000 }, (_, i) => instance('WEB', `i${i}`));
const list = JSON.stringify({ applications: { application: [{ instance: instances }] } });
const gzipped = gzipSync(list);
const gzip = { 'content-encoding': 'gzip' };

it.each([
  ['a length', { 'content-length': gzipped.length }],
  ['chunks', {}],
])('reads a gzipped list with %s and "Connection: close"', async (_what, headers) => {
  const { peer } = await clientOf((request, response) => {
    const status = request.headers['accept-encoding'] === 'gzip' ? 200 : 406;
    response.writeHead(status, { ...gzip, ...headers, connection: 'close' }).end(gzipped);
  });
  for (let i = 0; i < 2; i++) expect(await peer.instances()).toEqual(instances);
});

it('reuses its connection', async () => {
  const { peer, connections } = await clientOf((_request, response) => response.end('{"responseList":[]}'));
  for (let i = 0; i < 3; i++) expect(await peer.send([])).toEqual([]);
  expect(connections.opened).toBe(1);
});

it('speaks TLS to an https URL and verifies the certificate', async () => {
  const { peer } = await clientOf(
    (_request, response) => response.end(list),
    await memberTexts(await authority(), 'n1'),
  );
  await expect(peer.instances()).rejects.toMatchObject({ cause: { code: 'SELF_SIGNED_CERT_IN_CHAIN' } });
});

type Reply = (response: ServerResponse) => unknown;
const compressed =
  (body: Buffer): Reply =>
  (response) =>
    response.writeHead(200, gzip).end(body);
const plain =
  (body: string): Reply =>
  (response) =>
    response.end(body);

it.each<[string, Reply, string]>([
  ['truncated gzip', compressed(gzipped.subarray(0, -20)), 'truncated or corrupt'],
  ['a body that is not gzip', compressed(Buffer.from(list)), 'truncated or corrupt'],
  ['gzip that inflates too far', compressed(gzipSync(Buffer.alloc(2_000_001))), 'more than 2000000 bytes'],
  ['a body that is too large', plain(' '.repeat(2_000_001)), 'more than 2000000 bytes'],
  ['too many values', plain(`{"a":[${'{},'.repeat(50_000)}{}]}`), 'too many JSON values'],
  ['deep nesting', plain('['.repeat(100_000)), 'too many JSON values'],
  ['a broken connection', (response) => response.write('{', () => response.destroy()), 'truncated or corrupt'],
  ['no HTTP', (response) => response.socket?.end('SSH-2.0\r\n'), 'Parse Error'],
  ['a redirect', (response) => response.writeHead(302, { location: 'https://:8443/' }).end(), 'status 302'],
  ['HTML', plain('<html>'), 'not a JSON object'],
  ['a list of the wrong type', plain('{"applications":5}'), 'applications has the wrong type'],
])('fails on %s, and then recovers', async (_what, reply, message) => {
  overrideLimit('eurekaPeerResponseBytes', 2_000_000);
  overrideLimit('eurekaPeerResponseValues', 200_000);
  const replies = [reply, plain('{"applications":{}}')];
  const { peer } = await clientOf((_request, response) => replies.shift()?.(response));
  await expect(peer.instances()).rejects.toThrow(message);
  expect(await peer.instances()).toEqual([]);
});

it.each<[string, Reply]>([
  ['before the headers', () => {}],
  ['within the body', (response) => response.writeHead(200, gzip).write(gzipped.subarray(0, 100))],
  ['after switching protocols', (response) => response.writeHead(101, { connection: 'upgrade', upgrade: 'x' }).end()],
])('gives up on a peer that stalls %s, and closes the connection', async (_what, reply) => {
  overrideLimit('eurekaPeerWaitMs', 100);
  const { peer, connections } = await clientOf((_request, response) => reply(response));
  await expect(peer.instances()).rejects.toThrow('the request to the peer timed out');
  await until('the connection is closed', () => connections.closed === connections.opened);
});

it('skips invalid applications in a list', async () => {
  const { peer } = await clientOf((_request, response) =>
    response.end(JSON.stringify({ applications: { application: [null, 5, { instance: instances[0] }] } })),
  );
  expect(await peer.instances()).toEqual([instances[0]]);
});

it('ends the request in flight when it is aborted', async () => {
  const { peer } = await clientOf(() => peer.abort());
  await expect(peer.instances()).rejects.toThrow('socket hang up');
});

it('rejects a batch response with the wrong types or length', async () => {
  const bodies = ['{"responseList":[{"statusCode":"200"}]}', '{"responseList":[{},{}]}'];
  const { peer } = await clientOf((_request, response) => response.end(bodies.shift()));
  const tasks = [{ action: 'Cancel', appName: 'WEB', id: 'a' } as const];
  await expect(peer.send(tasks)).rejects.toThrow('statusCode has the wrong type');
  await expect(peer.send(tasks)).rejects.toThrow('2 responses for 1 tasks');
});
