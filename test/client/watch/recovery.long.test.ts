/** A running view, binding, watch or registration outlasts every error, and reports it. */
import { status } from '@grpc/grpc-js';
import { afterEach, beforeEach, expect, onTestFinished, test } from 'vitest';
import { z } from 'zod';
import { isDenial, type Reason, reasons } from '../../../src/base/errors.js';
import { silentLog } from '../../../src/base/log.js';
import { type ConnectOptions, type RegistrationState, ServicePicker } from '../../../src/client/index.js';
import { configService, registryService, type WatchConfigResponseIn } from '../../../src/wire/proto/gen/quorate.js';
import { until } from '../../support/until.js';
import { FakeCluster, type FakeStream } from '../fake-server.js';

type Fault = (stream: Pick<FakeStream<object>, 'reject' | 'fail'>) => void;

const expired = 'this connection presented a certificate that has expired';
const rejectConnection: Fault = (stream) => stream.fail(status.UNAUTHENTICATED, expired);

let cluster: FakeCluster;
let revision: number;
let fault: ((key: string | undefined) => Fault | undefined) | undefined;
let faults: number;
/** The open streams, each with its document's key. */
let streams: Map<Pick<FakeStream<object>, 'reject' | 'fail'>, string | undefined>;
let contentOf: (key: string) => string;

function accepts(stream: FakeStream<never>, key?: string): boolean {
  const current = fault?.(key);
  if (current) faults++;
  else streams.set(stream, key);
  current?.(stream);
  return !current;
}

/** Breaks the watches, or only those of one document. */
function inject(next: Fault, only?: string): void {
  fault = (key) => (only === undefined || key === only ? next : undefined);
  faults = 0;
  for (const [stream, key] of streams) if (fault(key) && streams.delete(stream)) next(stream);
}

function repair(): void {
  revision++;
  fault = undefined;
}

function connect(options: Partial<ConnectOptions> = {}, watchQuietMs = 60_000) {
  const logged: string[] = [];
  const record = (fields: object, message: string) => void logged.push(`${message} ${JSON.stringify(fields)}`);
  const log = { ...silentLog, warn: record, error: record, info: record };
  return { client: cluster.client({ log, ...options }, { deniedMs: 1, watchQuietMs }), logged };
}

beforeEach(async () => {
  cluster = await FakeCluster.start(2);
  [revision, fault, streams, contentOf] = [1, undefined, new Map(), () => String(revision)];
  for (const member of cluster.members) {
    member.onStream(configService.watch, ({ key = '' }, stream: FakeStream<WatchConfigResponseIn>) => {
      const value = Buffer.from(contentOf(key));
      const document = { namespace: 'prod', key, value, revision, version: revision, contentType: 'application/json' };
      if (accepts(stream, key)) stream.send({ header: { revision }, snapshot: { documents: [document] } });
    });
    member.onStream(registryService.watch, ({ services }, stream) => {
      const instance = {
        namespace: 'prod',
        id: String(revision),
        address: '127.0.0.1',
        port: 1,
        status: 1,
        revision,
      } as const;
      const instances = services.map((service) => ({ ...instance, service, health: 1, weight: 1 }) as const);
      if (accepts(stream)) stream.send({ header: { revision }, snapshot: { instances } });
    });
    member.onUnary(registryService.getService, (_, call) => call.reject('PERMISSION_DENIED'));
  }
});
afterEach(() => cluster.stop());

const statuses = Array.from({ length: 16 }, (_, at) => at + 1);
const everyFault = new Map<string, Fault>([
  ...statuses.map((code): [string, Fault] => [`status ${code}`, (stream) => stream.fail(code, 'from a proxy')]),
  // The client treats the reasons of one status code alike, apart from those that are named here.
  ...[
    ...new Map(Object.entries(reasons).map(([reason, code]) => [code, reason])).values(),
    ...['INVALID_TOKEN', 'PERMISSION_DENIED', 'LOGIN_DELAYED', 'QUOTA_EXCEEDED', 'OVERLOADED', 'REVISION_IN_FUTURE'],
  ].map((reason): [string, Fault] => [reason, (stream) => stream.reject(reason)]),
]);

test('a binding and views keep their state through every error, and then catch up', async () => {
  const { client } = connect();
  const binding = client.config.bind('prod', { key: 'app' }, z.number());
  const views = ['a', 'b'].map((service) => client.registry.view('prod', service));
  await Promise.all([binding, ...views].map((each) => each.ready()));
  const state = () => [binding.current, ...views.map(({ current }) => Number([...current.keys()].join()))];
  for (const [name, each] of everyFault) {
    inject(each);
    await until(`they retry after ${name}`, () => faults > 6, 60_000, 1);
    expect(state(), name).toEqual([revision, revision, revision]);
    repair();
    await until(`they recover from ${name}`, () => state().every((value) => value === revision), 60_000, 1);
    expect([binding.error, ...views.map(({ error }) => error)], name).toEqual([undefined, undefined, undefined]);
  }
});

test('a running watch ends only if it is denied', async () => {
  const watch = connect().client.config.watch({ namespace: 'prod', key: 'app' });
  await watch.next();
  for (const [name, each] of everyFault) {
    if (name in reasons && isDenial(name as Reason)) continue;
    inject(each);
    await until(`it retries after ${name}`, () => faults > 2, 60_000, 1);
    repair();
    expect((await watch.next()).value, name).toMatchObject({ revision });
  }
  inject((stream) => stream.reject('INVALID_TOKEN'));
  await expect(watch.next()).rejects.toMatchObject({ reason: 'INVALID_TOKEN' });
});

test('a rejected connection is logged once, and fails only what is starting', async () => {
  const { client, logged } = connect();
  const binding = client.config.bind('prod', { key: 'app' }, z.number());
  const picker = new ServicePicker(client.registry, { namespace: 'prod' });
  await Promise.all([binding.ready(), picker.pick('a')]);
  inject(rejectConnection);
  await until('both have retried', () => faults > 10);
  expect(binding.error).toMatchObject({ reason: 'CONNECTION_REJECTED', message: expect.stringContaining(expired) });
  expect(logged.filter((line) => /^not receiving updates.*has expired/.test(line))).toHaveLength(1);
  expect((await picker.pick('a')).instance.id).toBe('1');
  await expect(picker.pick('b')).rejects.toMatchObject({ reason: 'CONNECTION_REJECTED' });
  repair();
  await until('it logs the recovery', () => logged.at(-1)?.startsWith('receiving updates again'));
  expect((await picker.pick('b')).instance.id).toBe('2');
});

test('a lasting outage becomes the error, and a process warning without a logger', async () => {
  const warnings: string[] = [];
  const onWarning = (warning: Error & { code?: string }) => void warnings.push(`${warning.code} ${warning.message}`);
  process.on('warning', onWarning);
  onTestFinished(() => void process.off('warning', onWarning));
  const binding = connect({ log: undefined }, 200).client.config.bind('prod', { key: 'app' }, z.number());
  await binding.ready();
  inject((stream) => stream.fail(status.UNAVAILABLE, 'unable to verify the first certificate'));
  await until('it warns', () => warnings.length > 0);
  expect(warnings).toEqual([expect.stringMatching(/^QUORATE_STALLED .*unable to verify/)]);
  expect(binding.error?.reason).toBe('UNREACHABLE');
  repair();
  await until('it recovers', () => binding.current === 2 && !binding.error);
});

test('a binding that waits for a valid version outlasts a denial', async () => {
  const binding = connect().client.config.bind('prod', { key: 'app' }, z.number().min(2));
  await expect(binding.ready()).rejects.toMatchObject({ reason: 'CONFIG_INVALID' });
  inject((stream) => stream.reject('INVALID_TOKEN'));
  await until('it is denied', () => binding.error);
  repair();
  await until('it has a value', () => binding.origin);
});

test('a binding reports a secret that it can no longer follow', async () => {
  contentOf = (key) => (key === 'app' ? '{"$secret": "prod/password"}' : String(revision));
  const { client, logged } = connect();
  const binding = client.config.bind('prod', { key: 'app' }, z.string(), { secrets: ['prod/password'] });
  await binding.ready();
  inject((stream) => stream.reject('PERMISSION_DENIED'), 'password');
  await until('it has the error', () => binding.error?.reason === 'PERMISSION_DENIED');
  expect([binding.current, logged]).toEqual(['1', [expect.stringContaining('PERMISSION_DENIED')]]);
  repair();
  await until('it recovers', () => binding.current === '2' && !binding.error);
});

test('a call tries another member after a rejected connection', async () => {
  cluster.member(0).onUnary(configService.put, (_, call) => call.fail(status.UNAUTHENTICATED, expired));
  cluster.member(1).onUnary(configService.put, (_, call) => call.respond({ header: { revision: 7 } }));
  await expect(connect().client.config.put('prod/app', '1')).resolves.toBeDefined();
});

test('a registration whose renewals are rejected is lost, says why, and keeps its lease', async () => {
  let isRejecting = true;
  for (const member of cluster.members) {
    member.onUnary(registryService.register, (_, call) => call.respond({ lease: '1', ttlMs: 150 }));
    member.onKeepAlive(({ lease }, stream) => {
      if (isRejecting) stream.emit('error', { code: status.UNAUTHENTICATED, details: expired });
      else stream.write({ lease, ttlMs: 60_000 });
    });
  }
  const [states, errors]: [RegistrationState[], string[]] = [[], []];
  const instance = { namespace: 'prod', service: 'a', id: 'a', address: '127.0.0.1', port: 1 };
  await connect().client.registry.register(instance, {
    onStateChange: (state) => states.push(state),
    onError: ({ message }) => errors.push(message),
  });
  await until('it is lost', () => states.includes('lost'));
  isRejecting = false;
  await until('it is back', () => states.length > 2);
  expect([states, errors]).toEqual([['registered', 'lost', 'reregistered'], [expect.stringContaining(expired)]]);
});
