/** A gRPC caller that offers both h2 and HTTP/1.1, as Traefik and `buf curl` do, gets HTTP/1.1. */
import { once } from 'node:events';
import { readFile } from 'node:fs/promises';
import type { IncomingMessage, OutgoingHttpHeaders } from 'node:http';
import { type RequestOptions, request } from 'node:https';
import { text } from 'node:stream/consumers';
import type { ConnectionOptions } from 'node:tls';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { TestCluster } from '../../support/cluster.js';

const method = '/quorate.v1.ConfigService/Get';
const cause = /needs HTTP\/2.*offer only h2/;

let cluster: TestCluster;
let ca: string;
beforeAll(async () => {
  cluster = await TestCluster.start({ members: 1, tls: true });
  ca = await readFile(`${cluster.directory}/certs/ca.crt`, 'utf8');
});
afterAll(() => cluster.stop());

async function post(path: string, headers: OutgoingHttpHeaders) {
  const options: RequestOptions & ConnectionOptions = {
    method: 'POST',
    headers,
    ca,
    ALPNProtocols: ['h2', 'http/1.1'],
    agent: false,
  };
  const sent = request(`https://${cluster.endpoints[0]?.replace('https://', '')}${path}`, options).end(Buffer.alloc(5));
  const [response] = (await once(sent, 'response')) as [IncomingMessage];
  return { status: response.statusCode, headers: response.headers, body: await text(response) };
}

it.each([
  [method, 'application/grpc'],
  ['/etcdserverpb.KV/Range', 'application/grpc+proto'],
  [method, 'application/grpc-web'],
])('tells the cause in a gRPC status: %s as %s', async (path, type) => {
  expect(await post(path, { 'content-type': type })).toMatchObject({
    status: 200,
    headers: { 'grpc-status': '12', 'grpc-message': expect.stringMatching(cause) },
    body: '',
  });
});

it('tells a Connect client, which `buf curl` is by default', async () => {
  const { status, body } = await post(method, { 'content-type': 'application/proto', 'connect-protocol-version': '1' });
  expect([status, JSON.parse(body)]).toEqual([501, { code: 'unimplemented', message: expect.stringMatching(cause) }]);
});

it('tells any other caller of a method in text, and leaves other paths alone', async () => {
  expect(await post(method, {})).toMatchObject({ status: 404, body: expect.stringMatching(cause) });
  expect(await post('/nothing/here', {})).toMatchObject({ status: 404, body: '404 page not found\n' });
});
