/** The contract's test program. ../../program.ts describes its commands and its server. */
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http';
import * as http2 from 'node:http2';
import type { Server } from 'node:net';
import { createInterface } from 'node:readline';
import { json } from 'node:stream/consumers';
import { setTimeout as pause } from 'node:timers/promises';
import {
  type ConfigBinding,
  connect,
  type InstanceData,
  type QuorateClient,
  QuorateError,
  type Registration,
  ServicePicker,
} from 'quorate';
import type { Commands } from '../../program.js';

const { env } = process;
const logAt = (level: string) => (fields: object, message: string) =>
  console.error(level, message, JSON.stringify(fields));
const log = { debug() {}, info: logAt('INFO'), warn: logAt('WARN'), error: logAt('ERROR') };

function validate(value: unknown) {
  return typeof value === 'string' && !value.startsWith('invalid')
    ? { value }
    : { issues: [{ message: value === undefined ? 'the document does not exist' : 'the value is invalid' }] };
}
const schema = { '~standard': { version: 1, vendor: 'contract', validate } } as const;

let client: QuorateClient;
let me: InstanceData;
let picker: ServicePicker | undefined;
let registration: Registration | undefined;
let unlisten: (() => void) | undefined;
const bindings = new Map<string, ConfigBinding<unknown>>();
const heard: string[] = [];
const finished: unknown[] = [];
let resume: (() => void) | undefined;

const split = (name: string) => name.split('/') as [namespace: string, name: string];
const currentOf = (name: string) => String(bindings.get(name)?.current);

function pickerOf(name: string): ServicePicker {
  picker ??= new ServicePicker(client.registry, { namespace: split(name)[0], zone: env.QUORATE_ZONE, slowStartMs: 0 });
  return picker;
}

async function handle(request: IncomingMessage, response: ServerResponse): Promise<void> {
  const plan = new URLSearchParams(request.url?.split('?')[1]);
  console.error(`handling ${plan}`);
  const [mode, ms] = [plan.get('mode'), Number(plan.get('ms'))];
  if (mode === 'wait') return new Promise((resolve) => response.once('close', resolve));
  if (mode === 'read') return void request.resume().on('close', () => response.writeHead(500).end());
  if (mode === 'decode') await json(request);
  if (mode !== 'stream') await pause(ms);
  // node:http does not catch exceptions. These are the responses of Express, before and after the headers.
  response.statusCode = mode === 'throw' ? 500 : Number(plan.get('status') ?? 200);
  if (mode === 'break') return void response.write('.', () => response.socket?.destroy());
  for (let left = ms; mode === 'stream' && left > 0; left -= 200) {
    response.write('.');
    await pause(200);
  }
  response.end('.');
}

type Handlers = { [Name in keyof Commands]: (...input: Parameters<Commands[Name]>) => unknown };

const commands: Handlers = {
  connect({ service: name = '/', id, weight = 7, endpoints, token, cacheDir }) {
    const [[namespace, service], port] = [split(name), Number(env.PORT)];
    const details = id ? { id, weight, metadata: { tier: 'gold' } } : { id: `127.0.0.1-${port}` };
    me = { namespace, service, address: env.QUORATE_ADDRESS ?? '127.0.0.1', port, ...details };
    [picker, registration] = [undefined, undefined];
    client = connect({ endpoints, token, cacheDir, log });
  },
  id: () => me.id,
  async register() {
    registration = await client.registry.register(me, { retryInBackground: true });
  },
  watch({ name, file }) {
    const [namespace, key] = split(name);
    const binding = client.config.bind(namespace, { key }, schema, { file });
    bindings.set(name, binding);
    return binding.ready({ timeoutMs: 30_000 });
  },
  value: ({ name }) => currentOf(name),
  unwatch: ({ name }) => bindings.get(name)?.close(),
  listen({ name }) {
    unlisten = bindings.get(name)?.onChange(({ current }) => {
      heard.push(currentOf(name));
      if (current === 'unusable') throw new Error('the listener failed');
      if (current !== 'slow') return finished.push(current);
      return new Promise<void>((resolve) => {
        resume = resolve;
      }).then(() => finished.push(current));
    });
  },
  resume: () => resume?.(),
  finished: () => finished,
  unlisten: () => unlisten?.(),
  heard: () => heard,
  follow({ name }) {
    Promise.resolve(commands.pick({ name, times: 1 })).catch(() => {});
  },
  async pick({ name, times }) {
    const ids: string[] = [];
    while (ids.length < times) ids.push((await pickerOf(name).pick(split(name)[1])).instance.id);
    return ids;
  },
  async call({ name, path, timeoutMs }) {
    const timeout = env.CALLER === 'signal' ? { signal: AbortSignal.timeout(timeoutMs) } : { attemptMs: timeoutMs };
    const response = await pickerOf(name).fetch(split(name)[1], path, { attempts: 1, ...timeout });
    const body = await response.text();
    if (!response.ok) throw new Error(`HTTP ${response.status}`);
    return body;
  },
  count(counts) {
    for (const binding of bindings.values()) binding.count(counts);
  },
  serve({ server }) {
    const count = client.config.requestCounter();
    const listener: Server = server === 'HTTP/2' ? http2.createServer(count) : createServer(count);
    listener.on('request', (request, response) => void handle(request, response)).listen(me.port, me.address);
  },
  async drain() {
    await registration?.drain();
    await registration?.close();
  },
  close: () => client.close(),
  threads: () => process.getActiveResourcesInfo().filter((kind) => /TCP|Timeout/.test(kind)),
  async end({ how }) {
    if (how === 'status') process.exitCode = 3;
    if (how === 'uncaught')
      await new Promise((resolve) => {
        process.once('uncaughtException', resolve);
        setImmediate(() => {
          throw new Error('a secret');
        });
      });
    if (how === 'orderly' || how === 'failure') await client.close({ cause: how === 'failure' ? 'crash' : how });
    else await client.close();
    process.exit();
  },
};

async function main(): Promise<void> {
  for await (const line of createInterface(process.stdin)) {
    const { command, ...input } = JSON.parse(line);
    try {
      console.log(JSON.stringify({ result: await commands[command as keyof typeof commands](input) }));
    } catch (error) {
      console.log(JSON.stringify({ error: String(error), reason: error instanceof QuorateError ? error.reason : '' }));
    }
  }
}

void main();
