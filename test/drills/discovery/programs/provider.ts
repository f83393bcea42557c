/** A host with several instances, each of which responds with its ID. It shuts down as the discovery guide says. */
import { once } from 'node:events';
import { createServer } from 'node:http';
import { setTimeout as delay } from 'node:timers/promises';
import { promisify } from 'node:util';
import { type handleUnaryCall, Server, ServerCredentials, status } from '@grpc/grpc-js';
import { HealthImplementation } from 'grpc-health-check';
import { connect } from 'quorate';
import { input, report } from '../../program.js';

export interface Provided {
  readonly namespace: string;
  readonly service: string;
  readonly id: string;
  readonly zone: string;
  readonly port: number;
  readonly protocol: 'http' | 'grpc';
}

export interface ProviderInput {
  readonly endpoints: readonly string[];
  readonly token: string;
  readonly instances: readonly Provided[];
  readonly listens: boolean;
  /** Defaults to 127.0.0.1. */
  readonly address?: string | undefined;
  /** How long a registration waits for the cluster. */
  readonly timeoutMs?: number | undefined;
  /** A JSON document that the host loads. It accepts any value, and is broken while `limit` is 0. */
  readonly config?: { readonly namespace: string; readonly key: string; readonly consumer: string } | undefined;
}

/** A broken host fails requests as well as checks. */
type State = 'healthy' | 'fail checks' | 'broken';
export type ProviderCommand = 'listen' | State;

export interface Loaded {
  readonly loaded: Readonly<Record<string, unknown>>;
  readonly atMs: number;
}

export interface Drained {
  readonly namespace: string;
  readonly id: string;
  readonly atMs: number;
  readonly tookMs: number;
  /** When the instance stops listening and deregisters. */
  readonly closesAtMs: number;
  /** Whether Quorate reported the drain as successful. */
  readonly isComplete: boolean;
}

/** Lets requests that started before a drain ended arrive. The drill counts any that started later as failed. */
const inFlightMs = 2_000;

const { endpoints, token, instances, listens, address = '127.0.0.1', timeoutMs, config } = input<ProviderInput>();
const health = new HealthImplementation({ '': 'SERVING' });
let state: State = 'healthy';

function enter(next: State): void {
  state = next;
  health.setStatus('', state === 'healthy' ? 'SERVING' : 'NOT_SERVING');
}

function httpServer({ id, port }: Provided) {
  const server = createServer({ keepAliveTimeout: 0 }, ({ url }, response) => {
    response.statusCode = state === 'broken' || (state === 'fail checks' && url === '/ready') ? 503 : 200;
    response.end(id);
  });
  return { listen: () => once(server.listen(port, address), 'listening'), close: () => server.close() };
}

function grpcServer({ id, port }: Provided) {
  const server = new Server();
  const hello: handleUnaryCall<string, string> = (_, respond) =>
    state === 'broken' ? respond({ code: status.UNAVAILABLE, details: `${id} is broken` }) : respond(null, id);
  server.register('/drill.Web/Hello', hello, (text: string) => Buffer.from(text), String, 'unary');
  health.addToServer(server);
  return {
    listen: () => promisify(server.bindAsync.bind(server))(`${address}:${port}`, ServerCredentials.createInsecure()),
    close: () => server.forceShutdown(),
  };
}

const quorate = connect({ endpoints, token, timeoutMs, ...(config && { consumer: { name: config.consumer } }) });
if (config) {
  const { z } = await import('zod');
  const bound = quorate.config.bind(config.namespace, { key: config.key }, z.record(z.string(), z.unknown()));
  const load = () => {
    enter(bound.current.limit === 0 ? 'broken' : 'healthy');
    report<Loaded>({ loaded: bound.current, atMs: Date.now() });
  };
  await bound.ready();
  load();
  bound.onChange(load);
}

const started = Promise.all(
  instances.map(async (instance) => {
    const { protocol, ...fields } = instance;
    const server = protocol === 'grpc' ? grpcServer(instance) : httpServer(instance);
    if (listens) await server.listen();
    return { ...fields, server, registration: await quorate.registry.register({ ...fields, address }) };
  }),
);

process.on('message', async (command: ProviderCommand) => {
  if (command === 'listen') await Promise.all((await started).map(({ server }) => server.listen()));
  else enter(command);
});

process.once('SIGTERM', async () => {
  await Promise.all(
    (await started).map(async ({ namespace, id, server, registration }) => {
      const startMs = Date.now();
      const { missing, silentMembers, remainingMs } = await registration.drain();
      const isComplete = missing.length + silentMembers.length === 0 && !remainingMs;
      const atMs = Date.now();
      report<Drained>({ namespace, id, atMs, tookMs: atMs - startMs, closesAtMs: atMs + inFlightMs, isComplete });
      await delay(inFlightMs);
      server.close();
      await registration.close();
    }),
  );
  await quorate.close();
  process.exit();
});
