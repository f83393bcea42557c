/** The HTTP and TLS options of native checks, from the request to the probe. */
import { createServer } from 'node:https';
import { afterEach, beforeEach, expect, it, onTestFinished } from 'vitest';
import { silentLog } from '../../../../src/base/log.js';
import { type HealthCheck, healthCheckMessage, healthChecksOf } from '../../../../src/client/registry/health-check.js';
import { HealthChecks, type HealthChecksOptions } from '../../../../src/server/registry/checks/health-checks.js';
import { Health } from '../../../../src/wire/proto/gen/quorate/v1/Health.js';
import { registryService } from '../../../../src/wire/proto/gen/quorate.js';
import { grpcTarget, httpTarget, listen, recorder } from '../../../probes/targets.js';
import { authority, memberTexts } from '../../../support/certificates.js';
import { until } from '../../../support/until.js';
import { type Api, startApi } from '../../api-client.js';

const name = { namespace: 'prod', service: 'web' };
let api: Api;

beforeEach(async () => {
  api = await startApi();
});
afterEach(() => api.stop());

const registration = (check: HealthCheck, id = 'a') => ({
  instance: { ...name, id, address: '127.0.0.1', port: 1, checks: [healthCheckMessage(check)] },
  ttlMs: 60_000,
});

/** Registers one instance per check and returns the instances after their first probe. */
async function probed(checks: readonly HealthCheck[], options: Partial<HealthChecksOptions> = {}) {
  for (const [at, check] of checks.entries())
    await api.client.call(registryService.register, registration(check, `i${at}`));
  const engine = new HealthChecks({ replica: api.replica, isConnected: () => false, log: silentLog, ...options });
  engine.start();
  onTestFinished(() => engine.stop());
  return until('all are checked', async () => {
    const { instances } = await api.client.call(registryService.listInstances, name);
    return instances.every(({ health }) => health !== Health.UNCHECKED) && instances;
  });
}

it('an HTTP check sends its method, headers and body, and follows redirects only if asked to', async () => {
  const { port, received } = await httpTarget();
  const request = { method: 'PUT', headers: { Host: 'shop.example' }, body: 'ping', followRedirects: true };
  const check = { kind: 'http', port, path: '/307?/ok' } as const;
  const instances = await probed([{ ...check, ...request }, check]);
  expect(instances.map(({ healthReason }) => healthReason)).toEqual(['', expect.stringContaining('returned HTTP 307')]);
  expect(received.filter(({ url }) => url === '/ok')).toMatchObject([
    { method: 'PUT', headers: { host: 'shop.example' }, body: 'ping' },
  ]);
  const [withOptions, plain] = instances.flatMap(({ checks }) => healthChecksOf(checks));
  expect(withOptions).toEqual({ ...plain, ...request, headers: { Host: '[hidden]' }, body: '[hidden]' });
  expect(plain).not.toHaveProperty('method');
});

it('a certificate is verified only with verifyTls', async () => {
  const texts = await memberTexts(await authority(), 'n1');
  const serverNames: string[] = [];
  const server = createServer(texts, recorder([]));
  server.on('secureConnection', (socket) => serverNames.push(String(Reflect.get(socket, 'servername'))));
  const checks = [
    { kind: 'http', tls: true, port: await listen(server), serverName: 'shop.example' },
    { kind: 'grpc', tls: true, port: await grpcTarget('127.0.0.1', texts) },
  ] as const;
  const instances = await probed([...checks, ...checks.map((check) => ({ ...check, verifyTls: true }))]);
  const rejected = expect.stringContaining('certificate');
  expect(instances.map(({ healthReason }) => healthReason)).toEqual(['', '', rejected, rejected]);
  expect(serverNames).toContain('shop.example');
});

it('the setting `checks` applies to native checks', async () => {
  const { port, received } = await httpTarget();
  const checks = (['http', 'grpc', 'tcp'] as const).map((kind) => ({ kind, port }));
  const instances = await probed(checks, { targets: { deny: ['127.0.0.0/8'] } });
  for (const { healthReason } of instances) expect(healthReason).toContain('not allowed by the setting checks.deny');
  expect(received).toEqual([]);
});

it.each<[string, HealthCheck]>([
  ['http.method', { kind: 'http', method: 'G T' }],
  ['http.headers', { kind: 'http', headers: { 'a b': 'c' } }],
  ['http.headers', { kind: 'http', headers: { a: 'b\r\nc: d' } }],
  ['http.headers', { kind: 'http', headers: { 'Content-Length': '1' } }],
  ['http', { kind: 'http', body: 'x'.repeat(4_097) }],
  ['http.tls', { kind: 'http', verifyTls: true }],
  ['grpc.server_name', { kind: 'grpc', tls: true, serverName: 'a b' }],
])('an invalid %s is rejected', async (field, check) => {
  const { text } = await api.client.failure(registryService.register, registration(check));
  expect(text).toContain(`instance.checks[0].${field} `);
});
