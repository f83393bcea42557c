/**
 * Runs a three-member cluster on Consul's port, three providers that register with it, and a consumer that discovers
 * them, until Ctrl-C.
 *
 *   npm run example:compute [-- --consul]     --consul: use the server already on Consul's port instead
 */
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { createServer } from 'node:net';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { fileURLToPath } from 'node:url';
import { parseArgs } from 'node:util';
import { freePorts } from '../../test/support/ports.js';
import { until } from '../../test/support/until.js';
import { Programs } from './programs.js';
import { findPython, makePython } from './python.js';
import { Services } from './services.js';

const consul = { host: '127.0.0.1', port: 8500 };
const consulAddress = `${consul.host}:${consul.port}`;
const consumerPort = 5050;
const providerPorts = [5051, 5052, 5053];

const { values: options } = parseArgs({ options: { consul: { type: 'boolean', default: false } } });
const programs = new Programs((line) => console.error(line));
let directory: string | undefined;
let ended: Promise<void> | undefined;

function end(code: number): void {
  ended ??= programs.stop().then(async () => {
    if (directory !== undefined) await rm(directory, { recursive: true, force: true });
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
  const leader = options.consul ? undefined : await startCluster();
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

async function startCluster(): Promise<{ readonly name: string; readonly pid: string }> {
  if (await isTaken())
    throw new Error(
      `${consulAddress} is already in use; run "npm run example:compute -- --consul" to use the server that listens there`,
    );
  console.log('starting a cluster of three members');
  directory = await mkdtemp(path.join(tmpdir(), 'quorate-example-'));
  const ports = await freePorts(6);
  const members = ['n1', 'n2', 'n3'].map(
    (name, i) => `  - { name: ${name}, client: "127.0.0.1:${ports[i]}", peer: "127.0.0.1:${ports[i + 3]}" }\n`,
  );
  const settings = path.join(directory, 'cluster.yml');
  await writeFile(settings, `cluster: example\nmembers:\n${members.join('')}consul: { address: "${consulAddress}" }\n`);
  const main = fileURLToPath(new URL('../../dist/cli/main.js', import.meta.url));
  const { said } = await programs.start('cluster', [process.execPath, main, 'up', '--settings', settings], /^ready: /);
  const [, name = ''] = /^ready: leader (\w+)/.exec(said.at(-1) ?? '') ?? [];
  const [, pid = ''] = new RegExp(`^${name} +\\| started as process (\\d+)$`, 'm').exec(said.join('\n')) ?? [];
  return { name, pid };
}

function isTaken(): Promise<boolean> {
  const server = createServer();
  return new Promise((resolve) => {
    server.once('error', () => resolve(true));
    server.listen(consul, () => server.close(() => resolve(false)));
  });
}
