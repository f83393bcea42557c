/** Runs a guide's program against a damaged cache file, and against a server that does not behave like a member. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { writeFile } from 'node:fs/promises';
import { createServer, type RequestListener, request, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import path from 'node:path';
import { Readable } from 'node:stream';
import { pipeline } from 'node:stream/promises';
import { setTimeout as pause } from 'node:timers/promises';
import type { QuorateClient } from '../../src/client/index.js';
import { freePort, until } from '../../src/testing/index.js';
import { hasEnded } from '../compat/processes.js';
import type { Greeter } from './greeter.js';

const service = 'demo/greeter';
const waitMs = 60_000;
/** Longer than a heartbeat interval, so that each fault hits every kind of request. */
const faultMs = 3_500;

function tagged(body: string, status = 200): RequestListener {
  return (_request, response) => response.writeHead(status, { etag: '"999"' }).end(body);
}

const notFound: RequestListener = (_request, response) => response.writeHead(404).end('<h1>Not Found</h1>');

function* endless() {
  for (;;) yield Buffer.alloc(1 << 16, ' ');
}

const faults: Readonly<Record<string, RequestListener>> = {
  'a valid document without an ETag': (_request, response) => response.end('{"message": "Wrong"}'),
  "another server's ETag": (_request, response) =>
    response.writeHead(200, { etag: '"5f-a"' }).end('{"message": "Wrong"}'),
  "another server's 404": notFound,
  'bytes that are not HTTP': ({ socket }) => socket.end('\x00\xff\r\n\r\n'),
  'a truncated body': (_request, response) =>
    response
      .writeHead(200, { etag: '"999"', 'content-length': 99 })
      .write('{"message": "Wrong"}', () => response.destroy()),
  'an endless body': (_request, response) =>
    pipeline(Readable.from(endless()), response.writeHead(200, { etag: '"999"' })).catch(() => {}),
  'an immediate 304': tagged('', 304),
  'JSON null': tagged('null'),
  'an empty object': tagged('{}'),
  'a null instance': tagged('{"instances": [null], "lease": 5}'),
  'an incomplete instance': tagged('{"instances": [{"id": "a"}]}'),
};

export interface FaultOptions {
  readonly admin: QuorateClient;
  readonly member: string;
  readonly directory: string;
  start(port: number, env: NodeJS.ProcessEnv): Promise<Greeter>;
  report(line: string): void;
}

export async function checkFaults({ admin, member, directory, start, report }: FaultOptions): Promise<void> {
  let renewals = 0;
  const forward: RequestListener = (incoming, response) => {
    const { method, url, headers } = incoming;
    const outgoing = request(`http://${member}${url}`, { method, headers }, (reply) => {
      if (url?.endsWith('/renew') && reply.statusCode === 200) renewals++;
      reply.pipe(response.writeHead(reply.statusCode ?? 502, reply.headers));
    });
    response.on('close', () => outgoing.destroy());
    incoming.pipe(outgoing.on('error', () => response.destroy()));
  };
  let [respond, requests] = [forward, 0];
  const mock = createServer((incoming, response) => {
    requests++;
    respond(incoming, response);
  });
  const switchTo = (next: RequestListener) => {
    [respond, requests] = [next, 0];
    mock.closeAllConnections();
  };
  await once(mock.listen(0, '127.0.0.1'), 'listening');
  const mockPort = (mock.address() as AddressInfo).port;
  const endpoint = `127.0.0.1:${mockPort}`;
  const expectCall = (greeter: Greeter, message: string) =>
    until(
      `${greeter.id} gets "${message}"`,
      async () => (await greeter.get(service))?.message === message,
      waitMs,
      100,
    );
  const expectRenewal = () => {
    const before = renewals;
    return until('the greeter renews its lease', () => renewals > before, waitMs);
  };
  const expectExit = ({ child }: Greeter) => until('the greeter exits', () => hasEnded(child), waitMs, 100);

  try {
    await admin.config.put(`${service}.json`, { message: 'Right' });
    const port = await freePort();
    await writeFile(path.join(directory, `127.0.0.1-${port}.cache`), Buffer.from([0x7b, 0xff, 0]));
    switchTo(notFound);
    const patient = await start(port, { QUORATE_ENDPOINTS: endpoint });
    await until('the greeter logs the cache file', () => patient.log().includes('cannot use the cache file'), waitMs);
    await until('the greeter retries', () => requests > 4, waitMs);
    switchTo(forward);
    await expectRenewal();
    await expectCall(patient, 'Right');
    report('a greeter with a corrupt cache file waits for the cluster');

    for (const [name, fault] of Object.entries(faults)) {
      switchTo(fault);
      for (const end = performance.now() + faultMs; performance.now() < end; await pause(200))
        assert.equal((await patient.get(service))?.message, 'Right', `after ${name}`);
      assert.ok(requests < 300, `${name} caused ${requests} requests`);
      switchTo(forward);
      await admin.config.put(`${service}.json`, { message: name });
      await expectCall(patient, name);
      await admin.config.put(`${service}.json`, { message: 'Right' });
      await expectCall(patient, 'Right');
      // Otherwise successive faults could outlast the lease, and leave the greeter with no instance to call.
      await expectRenewal();
    }
    report(`it keeps its value and instances through ${Object.keys(faults).length} kinds of malformed responses`);

    switchTo(tagged('{"remainingMs": 1e12, "missing": [], "done": false}'));
    patient.child.kill('SIGTERM');
    await expectExit(patient);
    const [crash] = /(?:Traceback|panic|Exception in thread).{0,3000}/s.exec(patient.log()) ?? [];
    assert.equal(crash, undefined, crash);
    report('it still exits on SIGTERM');

    switchTo(notFound);
    const mixed = await start(port, { QUORATE_ENDPOINTS: [...Array(9).fill(endpoint), member].join() });
    await admin.config.put(`${service}.json`, { message: 'Found' });
    await expectCall(mixed, 'Found');
    report('a greeter skips endpoints that are not members');

    const held = new Promise<ServerResponse>((resolve) => switchTo((_request, response) => resolve(response)));
    const slow = { namespace: 'demo', service: 'slow', id: 'slow', address: '127.0.0.1', port: mockPort };
    await admin.registry.grant(slow, { ttlMs: waitMs });
    const call = mixed.get('demo/slow');
    const response = await held;
    mixed.child.kill('SIGTERM');
    await until(
      'it deregisters',
      async () => (await admin.registry.listInstances('demo', 'greeter')).length === 0,
      waitMs,
    );
    await pause(1_500);
    response.end('Late from the mock');
    assert.equal((await call)?.message, 'Late');
    await expectExit(mixed);
    report('a request that outlasts the drain still gets its response');
  } finally {
    mock.close();
    mock.closeAllConnections();
  }
}
