/** The fuzzer must never make a member connect to, or look up, anything but its own mocks. */
import { execFile } from 'node:child_process';
import { createSocket } from 'node:dgram';
import { once } from 'node:events';
import { createServer } from 'node:net';
import { promisify } from 'node:util';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { freePorts } from '../support/ports.js';
import { Link } from './link.js';
import { listen } from './mocks/mock-server.js';
import { grpcOperation, httpOperation } from './operations/operation.js';
import { TargetGuard } from './targets.js';

describe('TargetGuard', () => {
  // These tests only compare text; nothing is sent.
  const guard = new TargetGuard([20_001]);
  const instance = { namespace: 'default', address: '127.0.0.1', port: 20_001, checks: [{ tcp: {} }] };

  it.each([
    { Check: { HTTP: 'http://127.0.0.1:20001/health' } },
    { Check: { TCP: 9900 } },
    { Check: { GRPC: 'http://[' } },
    { Address: 'unprobed.invalid', Port: 1 },
    { instance },
    { instance: { ...instance, port: 65_536 } },
    { settings: { namespace: 'probed', checks: [{ port: 20_001 }] } },
  ])('allows %j', (request) => expect(guard.allowsRequest(request)).toBe(true));

  it.each([
    { Check: { HTTP: 'http://other.invalid:20001/' } },
    { Check: { HTTP: 'http://127.0.0.1/' } },
    { Check: { HTTP: 'http://127.0.0.1:20001@other.invalid/' } },
    { Checks: [{ t_c_p: '127.0.0.1:20002' }] },
    { Check: { UDP: ['other.invalid:20001'] } },
    { instance: { ...instance, address: 'other.invalid' } },
    { instance: { ...instance, port: '20002' } },
    { instance: { ...instance, checks: [{ port: 20_002 }] } },
    { instance: { namespace: 'probed', address: '127.0.0.1', port: 20_002 } },
    { settings: { namespace: 'default', checks: [{ tcp: {} }] } },
    { namespace: 'default', body: { namespace: 'probed', checks: [{ kind: 'tcp' }] } },
  ])('withholds %j', (request) => expect(guard.allowsRequest(request)).toBe(false));

  it.each([
    ['/next', true],
    ['http://user@127.0.0.1:20001/', true],
    ['http://[', true],
    ['//other.invalid/', false],
    ['http:///other.invalid', false],
    ['/\\other.invalid', false],
    ['http://127.0.0.1/', false],
    ['/next\r\nlocation: //other.invalid', false],
  ])('checks a redirect to %j', (location, isAllowed) => {
    expect(guard.allowsReply(Buffer.from(`HTTP/1.1 302 Found\r\nLocation: ${location}\r\n\r\n`))).toBe(isAllowed);
  });

  it('is consulted before a request is sent', async () => {
    const link = new Link('');
    const sends = [vi.spyOn(link, 'http'), vi.spyOn(link, 'grpc')].map((spy) =>
      spy.mockRejectedValue(new Error('sent')),
    );
    for (const operation of [
      httpOperation('consul', 'PUT /v1/agent/check/register', { body: { TCP: 'other.invalid:1' } }),
      grpcOperation('native', 'quorate.v1.RegistryService/Register', { instance: { ...instance, port: 20_002 } }),
    ])
      expect((await operation.send(operation.sample, { link, guard, token: undefined })).kind).toBe('withheld');
    for (const send of sends) expect(send).not.toHaveBeenCalled();
  });
});

it('restricts a process to the allowed ports', async () => {
  // This test owns both ports, including the one used as the name server.
  const [allowed = 0, forbidden = 0] = await freePorts(2);
  const reached: number[] = [];
  for (const port of [allowed, forbidden]) {
    const server = createServer((socket) => {
      reached.push(port);
      socket.resume().end();
    });
    onTestFinished(await listen(server, port));
  }
  const datagrams = createSocket('udp4', () => reached.push(forbidden));
  await once(datagrams.bind(forbidden, '127.0.0.1'), 'listening');
  onTestFinished(() => void datagrams.close());
  const program = `
    import dgram from 'node:dgram';
    import { lookup, promises } from 'node:dns';
    import { once } from 'node:events';
    import http from 'node:http';
    import http2 from 'node:http2';
    import net from 'node:net';
    import tls from 'node:tls';
    await once(http.get('http://127.0.0.1:${forbidden}/'), 'error');
    await once(http2.connect('http://127.0.0.1:${forbidden}'), 'error');
    await once(tls.connect(${forbidden}, '127.0.0.1'), 'error');
    await once(net.connect(${allowed}, 'localhost'), 'error');
    await new Promise((resolve) => lookup('localhost', resolve));
    const resolver = new promises.Resolver({ timeout: 100, tries: 1 });
    resolver.setServers(['127.0.0.1:${forbidden}']);
    await resolver.resolve4('a.invalid').catch(() => {});
    dgram.createSocket('udp4').unref().send('x', ${forbidden}, '127.0.0.1');
    await once(net.connect(${allowed}, '127.0.0.1').resume(), 'close');`;
  const fence = new URL(`fence.mjs?${allowed}`, import.meta.url).href;
  const { stderr } = await promisify(execFile)(process.execPath, [
    '--import',
    fence,
    '--input-type=module',
    '-e',
    program,
  ]);
  expect(stderr.replaceAll("the fuzzer's fence blocked ", '').trim().split('\n')).toEqual([
    ...Array(3).fill(`a connection to 127.0.0.1:${forbidden}`),
    `a connection to localhost:${allowed}`,
    'a lookup of localhost',
    'a lookup of a.invalid',
    `a datagram to 127.0.0.1:${forbidden}`,
  ]);
  expect(reached).toEqual([allowed]);
});
