import { Socket } from 'node:dgram';
import { expect, it, onTestFinished, vi } from 'vitest';
import { connectionRefused, failed } from '../../src/probes/probe.js';
import { openProbe } from '../../src/probes/probes.js';
import { freePort } from '../support/ports.js';

it('a closed port fails, even if the process stalls until the wait for a reply is over', async () => {
  const { send } = Socket.prototype;
  const spy = vi.spyOn(Socket.prototype, 'send').mockImplementation(function (this: Socket, ...parameters) {
    send.apply(this, parameters);
    Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 50);
  });
  onTestFinished(() => spy.mockRestore());
  const timing = { intervalMs: 1_000, timeoutMs: 20, rise: 1, fall: 1 };
  const probe = openProbe({ ...timing, kind: 'udp', host: '127.0.0.1', port: await freePort() });
  // After this phase of the event loop, timers run before any socket is read.
  const result = await new Promise((resolve) => setImmediate(() => probe.run(resolve)));
  expect(result).toEqual(failed(connectionRefused));
});
