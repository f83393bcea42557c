import { subscribe, unsubscribe } from 'node:diagnostics_channel';
import { once } from 'node:events';
import { type ClientRequest, createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { expect, it, onTestFinished, vi } from 'vitest';
import { openProbe } from '../../src/probes/probes.js';
import { freezeTime } from '../support/virtual-time.js';

it('an HTTP check passes at once, and waits one second for the end of the body', async () => {
  freezeTime();
  const server = createServer((_request, response) => response.write('a'));
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const { port } = server.address() as AddressInfo;
  const timing = { intervalMs: 10_000, timeoutMs: 5_000, rise: 1, fall: 1 };
  const probe = openProbe({ ...timing, kind: 'http', host: '127.0.0.1', port, path: '/' });
  let sent: ClientRequest | undefined;
  const onRequest = (message: unknown) => {
    sent = (message as { request: ClientRequest }).request;
  };
  subscribe('http.client.request.start', onRequest);
  onTestFinished(() => {
    unsubscribe('http.client.request.start', onRequest);
    probe.close();
    server.close().closeAllConnections();
  });
  expect(await new Promise((resolve) => probe.run(resolve))).toEqual({ kind: 'passed' });
  vi.advanceTimersByTime(999);
  expect(sent?.socket?.destroyed).toBe(false);
  vi.advanceTimersByTime(1);
  expect(sent?.socket?.destroyed).toBe(true);
});
