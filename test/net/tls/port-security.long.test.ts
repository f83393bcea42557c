/** Tests which connections a port accepts, and the errors that rejected clients receive. */
import { once } from 'node:events';
import { type AddressInfo, connect, createServer, type Server, type Socket } from 'node:net';
import { type ConnectionOptions, connect as connectTls, type SecureVersion } from 'node:tls';
import { afterEach, beforeEach, describe, expect, test } from 'vitest';
import { isLoopback } from '../../../src/base/settings/address.js';
import type { CredentialTexts } from '../../../src/net/tls/credentials.js';
import { PortSecurity, type PortTls } from '../../../src/net/tls/port-security.js';
import { Warnings } from '../../replica/transport/fixture.js';
import { authority, clientTexts, credentialsOf, memberTexts, type TestAuthority } from '../../support/certificates.js';
import { until } from '../../support/until.js';

const request = 'GET / HTTP/1.1\r\nhost: a\r\n\r\n';

let ca: TestAuthority;
let server: Server;
let log: Warnings;
beforeEach(async () => {
  ca = await authority();
  log = new Warnings();
});
afterEach(() => server.close());

/** Opens a port that responds with "served" to every accepted connection. */
async function open(tls: Partial<PortTls> | undefined): Promise<number> {
  const credentials = credentialsOf(await memberTexts(ca, 'n1'), log);
  const usual: PortTls = { credentials, minVersion: 'TLSv1.2', certificates: 'none', allowsPlaintext: isLoopback };
  const security = new PortSecurity({ port: 'client', tls: tls && { ...usual, ...tls }, log });
  server = createServer((socket) => {
    socket.on('error', () => undefined);
    security.accept(socket, (secure) => secure.resume().end('served'));
  });
  server.listen(0, '127.0.0.1');
  await once(server, 'listening');
  return (server.address() as AddressInfo).port;
}

async function answer(socket: Socket, text = request): Promise<string> {
  let read = '';
  socket.on('data', (bytes) => {
    read += bytes.toString('latin1');
  });
  const ended = new Promise((resolve) => socket.on('error', resolve).on('close', resolve));
  socket.write(text);
  await ended;
  return read;
}

function secure(port: number, own: Partial<CredentialTexts> = {}, options: ConnectionOptions = {}): Promise<string> {
  return answer(connectTls({ host: '127.0.0.1', port, ca: ca.cert, ...own, ...options }));
}

describe('a port with TLS', () => {
  test('serves both TLS and plain text clients', async () => {
    const port = await open({});
    expect(await secure(port)).toBe('served');
    expect(await answer(connect(port, '127.0.0.1'))).toBe('served');
    expect(log.lines).toEqual([]);
  });

  test('tells plain text clients to use TLS if plain text is not allowed', async () => {
    const port = await open({ allowsPlaintext: () => false });
    const text = await answer(connect(port, '127.0.0.1'));
    expect(text).toMatch(/^HTTP\/1.1 403 .*does not use TLS.*use https:\/\/ .*--cacert\)\n$/s);

    expect(log.lines).toEqual([
      expect.stringMatching(/^rejected a connection to the client port: 127.0.0.1:\d+ does not use TLS/),
    ]);
  });

  test.each<['optional' | 'required', string, RegExp]>([
    ['optional', 'served', /./],
    ['required', '', /presented no certificate, but this port requires one/],
  ])('with %s client certificates responds to a client without one with %j', async (certificates, served, words) => {
    const port = await open({ certificates });
    const text = await secure(port);
    if (served) expect(text).toBe(served);
    else expect(text).toMatch(words);
    expect(await secure(port, await clientTexts(ca))).toBe('served');
  });

  test.each(['optional', 'required'] as const)(
    'rejects an invalid client certificate if certificates are %s',
    async (certificates) => {
      const port = await open({ certificates });
      expect(await secure(port, { ...(await clientTexts(ca, 'old', -1)), ca: ca.cert })).toMatch(/has expired \(on/);
      expect(await secure(port, { ...(await clientTexts(await authority())), ca: ca.cert })).toMatch(
        /not signed by a CA/,
      );
    },
  );

  test('rejects and logs old TLS versions', async () => {
    const port = await open({});
    const old = { minVersion: 'TLSv1.1', maxVersion: 'TLSv1.1', ciphers: 'DEFAULT@SECLEVEL=0' } as const;
    expect(await secure(port, {}, old)).toBe('');
    const newer: SecureVersion = 'TLSv1.2';
    expect(await secure(port, {}, { maxVersion: newer })).toBe('served');
    expect(log.lines).toEqual([expect.stringMatching(/127.0.0.1:\d+ uses a TLS version that is too old/)]);
  });

  test('closes stalled handshakes', async () => {
    const port = await open({});
    const socket = connect(port, '127.0.0.1');
    socket.on('error', () => undefined).write(Buffer.of(0x16, 3, 1));
    await until('it is closed', () => socket.destroyed);
    expect(log.lines).toEqual([expect.stringMatching(/127.0.0.1:\d+ did not complete the TLS handshake in time/)]);
  });

  test('uses a reloaded certificate for new connections', async () => {
    const texts = { ...(await memberTexts(ca, 'n1')) };
    const credentials = credentialsOf(texts, log);
    const port = await open({ credentials });
    const nameOf = async () => {
      const socket = connectTls({ host: '127.0.0.1', port, ca: ca.cert });
      await once(socket, 'secureConnect');
      const { fingerprint256 } = socket.getPeerCertificate();
      socket.destroy();
      return fingerprint256;
    };
    const before = await nameOf();
    const renewed = await memberTexts(ca, 'n1');
    // Halfway through the rotation, the certificate and key do not match.
    Object.assign(texts, { cert: renewed.cert });
    credentials.reload();
    expect(await nameOf()).toBe(before);
    expect(log.lines).toEqual([expect.stringMatching(/still using the previously loaded certificate$/)]);
    Object.assign(texts, { key: renewed.key, cert: `${renewed.cert}-----BEGIN CERTIFICATE-----\nMII` });
    credentials.reload();
    expect(await nameOf()).toBe(before);
    Object.assign(texts, { cert: renewed.cert });
    credentials.reload();
    expect(await nameOf()).not.toBe(before);
  });
});

test('a port without TLS logs a warning for a TLS client', async () => {
  const port = await open(undefined);
  expect(await secure(port)).toBe('');
  expect(await answer(connect(port, '127.0.0.1'))).toBe('served');
  expect(log.lines).toEqual([expect.stringMatching(/uses TLS, but this member has no certificate: see tls in/)]);
});

test('warns at startup about an expiring or expired certificate', async () => {
  credentialsOf(await memberTexts(ca, 'n1', 20), log);
  credentialsOf(await memberTexts(ca, 'n1', -1), log);
  server = createServer();
  expect(log.lines).toEqual([
    expect.stringMatching(/^this member's certificate expires on .*; renew it: quorate certs member n1/),
    expect.stringMatching(/^this member's certificate expired on .* and is no longer trusted; renew it/),
  ]);
});
