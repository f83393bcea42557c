/**
 * Runs a three-member cluster on Consul's port, three providers that register with it, and a consumer that discovers
 * them, until Ctrl-C.
 *
 *   npm run example:compute [-- --consul]     --consul: use the server already on Consul's port instead
 */
import { createServer } from 'node:net';
import { parseArgs } from 'node:util';
import { startCluster, type TemporaryCluster, until } from 'quorate/testing';
import { Programs } from './programs.js';
import { findPython, makePython } from './python.js';
import { Services } from './services.js';

const consul = { host: '127.0.0.1', port: 8500 };
const consulAddress = `${consul.host}:${consul.port}`;
const consumerPort = 5050;
const providerPorts = [5051, 5052, 5053];

const { values: options } = parseArgs({ options: { consul: { type: 'boolean', default: false } } });
const programs = new Programs((line) => console.error(line));
let cluster: TemporaryCluster | undefined;
let ended: Promise<void> | undefined;

function end(code: number): void {
  ended ??= programs.stop().then(async () => {
    await cluster?.dispose();
    process.exit(code);
  });
}

for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP'] as const) process.on(signal, () => end(0));
// Exit if the reader of this output has gone away.
for (const stream of [process.stdout, process.stderr]) stream.on('error', () => end(1));

try {
  await start();
} catch (error) {
  if (!ended) console.error(`error: ${error instanceof Error ? error.message : error}`);
  end(1);
}

async function start(): Promise<void> {
  const python = findPython() ?? (await installed());
  const leader = options.consul ? undefined : await startMembers();
  const services = new Services(programs, python, consulAddress);
  const consumer = await services.consumer(consumerPort);
  const [provider] = await Promise.all(providerPorts.map((port) => services.provider(port)));
  await until('the consumer has discovered all providers', async () => {
    const known = await consumer.discover();
    return providerPorts.every((port) => known.includes(`compute-${port}`));
  });
  console.log(`
Try the consumer:

  curl ${consumer.url}/discover
  curl ${consumer.url}/compute -d '{"x": 3, "y": 4}'

It keeps working when you kill a provider${leader ? ' or the leader' : ''}:

  kill -9 ${provider?.pid}   # compute-${providerPorts[0]}${leader ? `\n  kill -9 ${leader.pid}   # ${leader.name}` : ''}

Press Ctrl-C to stop everything.`);
}

function installed(): Promise<string> {
  console.log('installing flask and python-consul into examples/compute/.venv');
  return makePython(programs);
}

async function startMembers(): Promise<{ readonly name: string; readonly pid: number }> {
  if (await isTaken())
    throw new Error(
      `${consulAddress} is already in use; run "npm run example:compute -- --consul" to use the server that listens there`,
    );
  console.log('starting a cluster of three members');
  cluster = await startCluster({ members: 3, settings: { cluster: 'example', consul: { address: consulAddress } } });
  const name = await cluster.leader();
  return { name, pid: cluster.pid(name) };
}

function isTaken(): Promise<boolean> {
  const server = createServer();
  return new Promise((resolve) => {
    server.once('error', () => resolve(true));
    server.listen(consul, () => server.close(() => resolve(false)));
  });
}
