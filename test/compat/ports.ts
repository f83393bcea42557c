/** Recordings use the ports in this range, so other checks must avoid them. */
import { once } from 'node:events';
import { createServer, type Server } from 'node:net';
import { setTimeout as delay } from 'node:timers/promises';
import { freePorts } from '../support/ports.js';

const first = 23_000;
const last = 23_999;

/** Locks the recorded port range by listening on its first port. Concurrent runs on one host wait for each other. */
export async function takeRecordedPorts(): Promise<Server> {
  for (let told = false; ; told = true) {
    const server = createServer();
    server.listen(first, '127.0.0.1');
    const taken = await once(server, 'listening').then(
      () => true,
      () => false,
    );
    if (taken) return server;
    if (!told) console.log(`port ${first} is in use, probably by another compatibility run; waiting for it to finish`);
    await delay(1_000);
  }
}

export async function otherPorts(count: number): Promise<number[]> {
  const ports: number[] = [];
  while (ports.length < count)
    ports.push(...(await freePorts(count - ports.length)).filter((port) => port < first || port > last));
  return ports;
}
