/** The client over TLS, against a real client port. */
import { once } from 'node:events';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { type AddressInfo, createServer, connect as dial, type Socket } from 'node:net';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { pipeline } from 'node:stream';
import { setTimeout as pause } from 'node:timers/promises';
import { afterEach, beforeEach, expect, onTestFinished, test, vi } from 'vitest';
import { grpcJsTransport } from '../../../src/client/connection/grpc-js-transport.js';
import { tlsFromEnvironment } from '../../../src/client/connection/tls.js';
import { type ConnectOptions, connect, type QuorateClient } from '../../../src/client/index.js';
import { defaultTuning } from '../../../src/client/options.js';
import type { PortTls } from '../../../src/net/tls/port-security.js';
import { Members } from '../../../src/programs/agent/members.js';
import { connect as connectCli } from '../../../src/terminal/connect/connect.js';
import { authService } from '../../../src/wire/proto/gen/quorate.js';
import { type Api, startApi } from '../../server/api-client.js';
import { authority, clientTexts, credentialsOf, memberTexts, type TestAuthority } from '../../support/certificates.js';
import { until } from '../../support/until.js';

let api: Api;
let ca: TestAuthority;
let directory: string;
const clients: QuorateClient[] = [];
beforeEach(async () => {
  ca = await authority();
  directory = await mkdtemp(path.join(tmpdir(), 'quorate-'));
});
afterEach(async () => {
  vi.unstubAllEnvs();
  await Promise.all(clients.splice(0).map((client) => client.close()));
  await api.stop();
  await rm(directory, { recursive: true });
});

async function serve(certificates: PortTls['certificates'] = 'none'): Promise<string> {
  const credentials = credentialsOf(await memberTexts(ca, 'n1'));
  const tls: PortTls = { credentials, minVersion: 'TLSv1.2', certificates, allowsPlaintext: () => false };
  api = await startApi(undefined, { tls });
  return `127.0.0.1:${api.server.port}`;
}

function ask(options: ConnectOptions): Promise<number> {
  const client = connect({ timeoutMs: 60_000, ...options });
  clients.push(client);
  return client.cluster.status({ endpoint: String(options.endpoints) }).then(({ memberId }) => memberId);
}

test('connects only to members signed by its CA', async () => {
  const address = await serve();
  expect(await ask({ endpoints: address, tls: { ca: ca.cert } })).toBeGreaterThan(0);
  const { cert } = await authority();
  await expect(ask({ endpoints: address, tls: { ca: cert } })).rejects.toThrow(/certificate/);
  await expect(ask({ endpoints: address })).rejects.toThrow(/does not use TLS.*use https/);
});

test('still names a rejected certificate while the next handshake is slow', async () => {
  await serve();
  const sockets: Socket[] = [];
  const relay = createServer((socket) => {
    if (sockets.push(socket) === 1) pipeline(socket, dial(api.server.port, '127.0.0.1'), socket, () => {});
  });
  onTestFinished(() => {
    relay.close();
    for (const socket of sockets) socket.destroy();
  });
  await once(relay.listen(0, '127.0.0.1'), 'listening');
  const address = `127.0.0.1:${(relay.address() as AddressInfo).port}`;
  const transport = grpcJsTransport(address, { ca: (await authority()).cert }, { ...defaultTuning, redialWaitMs: 1 });
  onTestFinished(() => transport.close());
  const failure = () =>
    new Promise((resolve) =>
      transport.unary(authService.logout, Buffer.alloc(0), {}, Number.POSITIVE_INFINITY, (failed) =>
        resolve(failed?.details),
      ),
    );
  await until('a second handshake has started', async () => {
    const isRedialing = sockets.length > 1;
    expect(await failure()).toMatch(/certificate/);
    return isRedialing;
  });
  expect(await failure()).toMatch(/^timed out connecting; the previous attempt failed: .*certificate/);
});

test('presents a client certificate if the member requires one', async () => {
  const address = await serve('required');
  const { cert, key } = await clientTexts(ca);
  expect(await ask({ endpoints: address, tls: { ca: ca.cert, cert, key } })).toBeGreaterThan(0);
  await expect(ask({ endpoints: address, tls: { ca: ca.cert } })).rejects.toThrow(/presented no certificate/);
});

test('reads the CA for https:// endpoints from the environment', async () => {
  const address = await serve();
  const file = path.join(directory, 'ca.crt');
  await writeFile(file, ca.cert);
  vi.stubEnv('QUORATE_CACERT', file);
  expect(await ask({ endpoints: `https://${address}` })).toBeGreaterThan(0);
  vi.stubEnv('QUORATE_CACERT', `${file}.gone`);
  expect(() => connect({ endpoints: `https://${address}` })).toThrow(
    /^cannot read .*ca\.crt\.gone \(from QUORATE_CACERT\)/,
  );
});

test('rejects invalid certificate options immediately', async () => {
  const endpoints = await serve();
  const { cert, key } = await clientTexts(ca);
  expect(() => connect({ endpoints, tls: { cert } })).toThrow('tls needs both cert and key, or neither');
  expect(() => connect({ endpoints, tls: { cert: 'x', key } })).toThrow(/^tls must contain PEM certificates/);
});

const withClient = (open: typeof connectCli) => (endpoint: string, tls: ConnectOptions['tls']) => {
  const client = open({ endpoints: endpoint, tls, timeoutMs: 60_000 });
  clients.push(client);
  return () => client.cluster.status({ endpoint });
};

function withAgent(endpoint: string, tls: ConnectOptions['tls']) {
  const members = new Members([endpoint], tls);
  onTestFinished(() => members.close());
  return () => members.request('GET', 'status/leader', {}, '', 60_000);
}

test.each([
  ['the library', withClient(connect)],
  ['the CLI', withClient(connectCli)],
  ['the agent', withAgent],
])('%s rereads its files, and keeps the last usable ones during a rotation', async (_, open) => {
  const address = await serve('required');
  const file = (name: string) => path.join(directory, name);
  const write = (texts: object) =>
    Promise.all(Object.entries(texts).map(([name, text]) => writeFile(file(name), text)));
  await write(await clientTexts(await authority()));
  const tls = tlsFromEnvironment({ QUORATE_CACERT: file('ca'), QUORATE_CERT: file('cert'), QUORATE_KEY: file('key') });
  const request = open(address, tls);
  await expect(request()).rejects.toThrow(/certificate/);
  const rotated = await clientTexts(ca);
  await write(rotated);
  await until('it connects', () => request().then(Boolean, () => false));
  for (const broken of [{ ca: '' }, { ca: rotated.ca, key: (await clientTexts(ca)).key }]) {
    await write(broken);
    // Files are reread at most every 100 ms.
    await pause(110);
    await expect(open(address, tls)()).resolves.toBeDefined();
  }
});
