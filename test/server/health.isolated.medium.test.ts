import { once } from 'node:events';
import { Client, type ClientReadableStream, credentials, Metadata, type ServiceError } from '@grpc/grpc-js';
import { service } from 'grpc-health-check';
import { afterEach, beforeEach, describe, expect, test, vi } from 'vitest';
import { Code } from '../../src/base/errors.js';
import { freezeTime, untilWithin } from '../support/virtual-time.js';
import { type Api, startApi } from './api-client.js';

let api: Api;
let client: Client;
beforeEach(async () => {
  api = await startApi();
  client = new Client(`127.0.0.1:${api.server.port}`, credentials.createInsecure());
});
afterEach(async () => {
  vi.useRealTimers();
  client.close();
  await api.stop();
});

interface HealthService {
  readonly status: string;
}

const { Check, Watch } = service;

function check(name: string): Promise<string> {
  if (!Check) throw new Error('the package has no Check');
  const { path, requestSerialize, responseDeserialize } = Check;
  return new Promise((resolve, reject) => {
    client.makeUnaryRequest(
      path,
      requestSerialize,
      (bytes: Buffer) => responseDeserialize(bytes) as HealthService,
      { service: name },
      (error: ServiceError | null, response?: HealthService) =>
        error ? reject(error) : resolve(response?.status ?? ''),
    );
  });
}

function watch(name = ''): ClientReadableStream<HealthService> {
  if (!Watch) throw new Error('the package has no Watch');
  const { path, requestSerialize, responseDeserialize } = Watch;
  return client.makeServerStreamRequest(
    path,
    requestSerialize,
    (bytes: Buffer) => responseDeserialize(bytes) as HealthService,
    { service: name },
    new Metadata(),
  );
}

async function next(stream: ClientReadableStream<HealthService>): Promise<string> {
  const [{ status }] = (await once(stream, 'data')) as [HealthService];
  return status;
}

describe('grpc.health.v1.HealthService', () => {
  test.each(['', 'quorate.v1.ConfigService', 'quorate.v1.RegistryService', 'quorate.v1.ClusterService'])(
    'reports SERVING for %j when there is a leader',
    async (name) => {
      expect(await check(name)).toBe('SERVING');
    },
  );

  test('returns NOT_FOUND for unknown services', async () => {
    await expect(check('nope')).rejects.toMatchObject({ code: Code.NOT_FOUND });
  });

  test('reports NOT_SERVING without a leader and during recovery', async () => {
    const stream = watch('quorate.v1.ConfigService');
    stream.on('error', () => {});
    expect(await next(stream)).toBe('SERVING');
    api.replica.leader = undefined;
    expect(await next(stream)).toBe('NOT_SERVING');
    expect(await check(''), 'the server still has stale reads').toBe('SERVING');
    api.replica.leader = api.replica.memberId;
    expect(await next(stream)).toBe('SERVING');
    api.replica.recovering = true;
    expect(await next(stream)).toBe('NOT_SERVING');
    expect(await check('')).toBe('NOT_SERVING');
    api.replica.recovering = false;
    expect(await next(stream)).toBe('SERVING');
    stream.cancel();
  });

  test('notifies watchers of a shutdown without delaying it', async () => {
    const stream = watch();
    stream.on('error', () => {});
    expect(await next(stream)).toBe('SERVING');
    freezeTime();
    let isStopped = false;
    void api.server.stop(10_000).then(() => (isStopped = true));
    expect(await next(stream)).toBe('NOT_SERVING');
    await untilWithin(2_000, 'the server has stopped', () => isStopped);
  });
});
