/** Ports of 127.0.0.1 for servers that are started a moment later, by tests, benchmarks and the demo. */
import { createSocket } from 'node:dgram';
import { createServer, type Server } from 'node:net';

/** Below those that systems give to outgoing connections, of which one could take the port before its server does. */
const lowestPort = 12_000;
const highestPort = 32_000;
/** These are named in what test/compat has recorded, and may be used at the same time. */
const recordedPorts = { from: 23_000, below: 24_000 };
/** From a port to the one whose datagrams stand for the claim to it: servers of DNS take the datagrams of their own. */
const toClaim = 32_000;

/** Ports that nobody listens on. As long as this process lives no other call is given one of them, in whichever process of this machine. */
export async function freePorts(count: number): Promise<number[]> {
  const ports: number[] = [];
  while (ports.length < count) {
    const port = lowestPort + Math.floor(Math.random() * (highestPort - lowestPort));
    if (port >= recordedPorts.from && port < recordedPorts.below) continue;
    if ((await claim(port)) && (await isFree(port))) ports.push(port);
  }
  return ports;
}

/** One of them. It is free for datagrams, too, which one that the system chooses for TCP need not be. */
export async function freePort(): Promise<number> {
  const [port = 0] = await freePorts(1);
  return port;
}

/** A free port could be drawn by two before the first one uses it. What is bound is known to all processes, and ends with its own. */
function claim(port: number): Promise<boolean> {
  const socket = createSocket('udp4').unref();
  return new Promise((resolve) => {
    socket.once('error', () => {
      socket.close();
      resolve(false);
    });
    socket.bind({ port: port + toClaim, address: '127.0.0.1', exclusive: true }, () => resolve(true));
  });
}

function isFree(port: number): Promise<boolean> {
  const server: Server = createServer();
  return new Promise((resolve) => {
    server.once('error', () => resolve(false));
    server.listen(port, '127.0.0.1', () => server.close(() => resolve(true)));
  });
}
