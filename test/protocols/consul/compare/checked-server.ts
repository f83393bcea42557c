/** The target servers that the scripts' health checks probe. */
import { once } from 'node:events';
import { createServer, type IncomingMessage } from 'node:http';
import { createSecureServer } from 'node:http2';
import type { Server } from 'node:net';
import { text } from 'node:stream/consumers';
import { authority, memberTexts } from '../../../support/certificates.js';

export interface CheckedPorts {
  readonly http: number;
  /** gRPC's health service, with a certificate that no checker trusts. */
  readonly tls: number;
  /** Like `http`, but always bound to 127.0.0.1. */
  readonly loopbackOnly: number;
}

/** A gRPC frame with `HealthCheckResponse { status: SERVING }`. */
const serving = Buffer.from([0, 0, 0, 0, 2, 8, 1]);

/**
 * Returns a function that stops the servers.
 * @param host the name for which `/on/NAME` succeeds
 */
export async function startCheckedServers(host: string, address: string, ports: CheckedPorts): Promise<() => void> {
  const http = () =>
    createServer(async (request, response) => {
      const status = statusFor(host, request, await text(request).catch(() => ''));
      response.writeHead(status, { Connection: 'close', Location: '/method/GET' }).end('so it is');
    });
  const { cert, key } = await memberTexts(await authority(), 'checked');
  const grpc = createSecureServer({ cert, key }, (request, response) => {
    request.resume();
    response.writeHead(200, { 'content-type': 'application/grpc' }).addTrailers({ 'grpc-status': '0' });
    response.end(serving);
  });
  const servers: Server[] = [
    http().listen(ports.http, address),
    http().listen(ports.loopbackOnly, '127.0.0.1'),
    grpc.listen(ports.tls, address),
  ];
  await Promise.all(servers.map((server) => once(server, 'listening')));
  return () => {
    for (const server of servers) server.close();
  };
}

/** `/429` responds with 429. `/method/GET` responds with 200 if the method is GET and with 500 otherwise, and so on. */
function statusFor(host: string, { url = '', method, headers }: IncomingMessage, body: string): number {
  const [, what = '', wanted = ''] = url.split('/');
  const actual = new Map([
    ['on', host],
    ['method', method],
    ['host', headers.host],
    ['body', body],
    ['header', encodeURIComponent(Buffer.from(String(headers['x-name']), 'latin1').toString())],
  ]);
  if (actual.has(what)) return actual.get(what) === wanted ? 200 : 500;
  return Number(what) || 200;
}
