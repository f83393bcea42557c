/** The tests' gRPC server. ../../calls.ts describes it. With UNCOUNTED, it has no interceptor. */
import { get } from 'node:http';
import { setTimeout as pause } from 'node:timers/promises';
import {
  type Metadata,
  Server,
  ServerCredentials,
  type ServerWritableStream,
  type sendUnaryData,
  status,
} from '@grpc/grpc-js';
import { connect } from 'quorate';
import { serverInterceptor } from 'quorate/grpc';

const { BACKEND, DOCUMENT = '', PORT, QUORATE_SERVICE = '', SERVICES = '', UNCOUNTED } = process.env;
const split = (name: string) => (/^(.*?)\/(.*)$/.exec(name) ?? []).slice(1) as [namespace: string, name: string];
const [encode, decode] = [(text: string) => Buffer.from(text), (bytes: Buffer) => bytes];
const anything = { '~standard': { version: 1, vendor: 'test', validate: (value: unknown) => ({ value }) } } as const;
const backendCodes: Readonly<Record<number, status>> = { 200: status.OK, 429: status.RESOURCE_EXHAUSTED };

const quorate = connect();
const document = quorate.config.bind(split(DOCUMENT)[0], { key: split(DOCUMENT)[1] }, anything);

function planOf({ metadata }: { readonly metadata: Metadata }): URLSearchParams {
  const query = metadata.get('plan').join('');
  console.error(`handling ${query}`);
  const plan = new URLSearchParams(query);
  if (plan.get('mode') === 'throw') throw new Error('the handler failed');
  return plan;
}

async function work(plan: URLSearchParams): Promise<number> {
  if (plan.get('mode') === 'wait') return new Promise(() => {});
  await pause(Number(plan.get('ms')));
  if (!BACKEND) return Number(plan.get('code'));
  return new Promise((resolve) => {
    get(`${BACKEND}/${document.current}/`, (response) =>
      resolve(backendCodes[response.resume().statusCode ?? 0] ?? status.INTERNAL),
    ).on('error', () => resolve(status.INTERNAL));
  });
}

function respond(call: { readonly metadata: Metadata }, done: sendUnaryData<string>): void {
  const plan = planOf(call);
  void work(plan).then((code) => done(code ? { code } : null, plan.get('mode') === 'invalid' ? undefined : ''));
}

function stream(call: ServerWritableStream<Buffer, string>): void {
  const plan = planOf(call);
  if (plan.has('send')) call.write('');
  void work(plan).then((code) => (code ? call.emit('error', { code }) : call.end()));
}

async function main(): Promise<void> {
  await document.ready();
  const server = new Server({ interceptors: UNCOUNTED ? [] : [serverInterceptor(quorate)] });
  for (const name of SERVICES.split(' ')) {
    server.register(`/${name}/Unary`, respond, encode, decode, 'unary');
    server.register(`/${name}/ClientStream`, respond, encode, decode, 'clientStream');
    server.register(`/${name}/ServerStream`, stream, encode, decode, 'serverStream');
    server.register(`/${name}/Bidi`, stream, encode, decode, 'bidi');
  }
  await new Promise((resolve) => server.bindAsync(`127.0.0.1:${PORT}`, ServerCredentials.createInsecure(), resolve));
  const [namespace, service] = split(QUORATE_SERVICE);
  await quorate.registry.register({ namespace, service, id: `grpc-${PORT}`, address: '127.0.0.1', port: Number(PORT) });
}

void main();
