/** Tests with grpcurl, which knows the API only through reflection. */
import { loadSync } from '@grpc/proto-loader';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { pathOf, publicFiles } from '../../src/server/grpc/reflection.js';
import { missingTool, runTool } from '../support/tool.js';
import { type Api, startApi } from './api-client.js';

const missing = missingTool('grpcurl', 'grpcurl');
if (missing !== undefined) console.warn(missing);

describe.skipIf(missing !== undefined)('grpcurl', () => {
  let api: Api;
  let address: string;
  beforeAll(async () => {
    api = await startApi();
    address = `127.0.0.1:${api.server.port}`;
  });
  afterAll(() => api.stop());

  /** Runs grpcurl and returns its output. */
  async function grpcurl(options: readonly string[], ...what: readonly string[]): Promise<string> {
    const { code, output } = await runTool('grpcurl', ['-plaintext', ...options, address, ...what]);
    expect(code, what.join(' ')).toBe(0);
    return output;
  }
  async function call(method: string, request: object = {}): Promise<Record<string, unknown>> {
    return JSON.parse(await grpcurl(['-d', JSON.stringify(request)], method)) as Record<string, unknown>;
  }

  test('lists and describes every service and its request types', async () => {
    const services = (await grpcurl([], 'list')).trim().split('\n');
    const files = loadSync(publicFiles.map(pathOf), { includeDirs: [pathOf('.')] });
    const declared = Object.entries(files).flatMap(([name, definition]) => ('format' in definition ? [] : name));
    expect(services.sort()).toEqual(declared.sort());
    const described = await grpcurl([], 'describe');
    for (const service of services) expect(described).toContain(`${service} is a service:`);
    const requests = Array.from(
      described.matchAll(/is a service:[^(]*\( (?:stream )?\.([\w.]+) \)/g),
      ([, name]) => name ?? '',
    );
    expect(requests).toHaveLength(services.length);
    for (const request of requests)
      expect(await grpcurl([], 'describe', request)).toContain(`${request} is a message:`);
  });

  test('shows fields as the .proto files name them', async () => {
    const instance = await grpcurl([], 'describe', 'quorate.v1.Instance');
    expect(instance).toContain('map<string, string> metadata = 9;');
    expect(await grpcurl([], 'describe', 'quorate.v1.PutConfigRequest')).toContain('optional int64 if_version = 5;');
  });

  test('calls the native API', async () => {
    const value = Buffer.from('hello').toString('base64');
    await call('quorate.v1.ConfigService/Put', { namespace: 'prod', key: 'a/b', value, content_type: 'text/plain' });
    const found = await call('quorate.v1.ConfigService/Get', { namespace: 'prod', key: 'a/b' });
    expect(found).toMatchObject({ document: { key: 'a/b', value } });
    const instance = {
      namespace: 'prod',
      service: 'web',
      id: 'w1',
      address: '10.0.0.5',
      port: 80,
      metadata: { zone: 'a' },
    };
    await call('quorate.v1.RegistryService/Register', { instance, ttl_ms: 10_000 });
    const { instances } = await call('quorate.v1.RegistryService/ListInstances', { namespace: 'prod', service: 'web' });
    expect(instances).toMatchObject([instance]);
  });

  test('calls the etcd API and the health service', async () => {
    const pair = { key: 'YQ==', value: 'Yg==' };
    await call('etcdserverpb.KV/Put', pair);
    expect(await call('etcdserverpb.KV/Range', { key: pair.key })).toMatchObject({ kvs: [pair], count: '1' });
    expect(await call('grpc.health.v1.Health/Check')).toEqual({ status: 'SERVING' });
  });
});
