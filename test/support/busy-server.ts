/** A server that accepts no connections while it is busy, like one whose workers all have a request. */
import { once } from 'node:events';
import { connect } from 'node:net';
import { Worker } from 'node:worker_threads';
import { onTestFinished } from 'vitest';

const [released, accepting] = [0, 1];

const source = `
  const { parentPort, workerData: { host, port, flags } } = require('node:worker_threads');
  const server = require('node:net').createServer((socket) => socket.end()).listen(port, host, () => {
    parentPort.postMessage(server.address().port);
    Atomics.wait(flags, ${released}, 0);
    Atomics.wait(flags, ${accepting}, 0, 300);
    Atomics.store(flags, ${accepting}, 1);
  });`;

/** Starts a busy server for the current test, with this many connections in its listen backlog. */
export async function startBusyServer(queued: number, host = '127.0.0.1', wantedPort = 0) {
  const flags = new Int32Array(new SharedArrayBuffer(8));
  const worker = new Worker(source, { eval: true, workerData: { host, port: wantedPort, flags } });
  const [port] = await once(worker, 'message');
  const sockets = Array.from({ length: queued }, () => connect(port, host));
  onTestFinished(async () => {
    for (const socket of sockets) socket.destroy();
    await worker.terminate();
  });
  await Promise.all(sockets.map((socket) => once(socket, 'connect')));
  return {
    port,
    isAccepting: () => Atomics.load(flags, accepting) === 1,
    /** The server starts accepting a moment later. */
    release(): void {
      Atomics.store(flags, released, 1);
      Atomics.notify(flags, released);
    },
  };
}
