/** The compiler checks the types of health checks in requests and responses. */
import { expect, it } from 'vitest';
import type { HealthCheck, HttpHealthCheck, Instance, ServiceInfo } from '../../src/client/index.js';
import { healthCheckMessage } from '../../src/client/registry/health-check.js';

const pace = { port: 80, intervalMs: 1_000, timeoutMs: 500, rise: 1, fall: 1 };

it('a check in a response is a Required<HealthCheck>, which needs none of the HTTP or TLS options', () => {
  const http: Required<HttpHealthCheck> = { kind: 'http', path: '/', tls: false, ...pace };
  const written: readonly Required<HealthCheck>[] = [http, { kind: 'grpc', service: '', tls: false, ...pace }];
  const ofInstance: Instance['checks'] = written;
  const ofService: ServiceInfo['checks'] = ofInstance;
  const read: readonly Required<HealthCheck>[] = ofService;
  expect(read.map(healthCheckMessage)).toEqual([
    { ...pace, http: { path: '/', tls: false } },
    { ...pace, grpc: { service: '', tls: false } },
  ]);
});

it('a HealthCheck accepts only the options of its kind', () => {
  const http: HealthCheck = { kind: 'http', method: 'POST', tls: true, verifyTls: true };
  // @ts-expect-error A gRPC check has no method.
  const grpc: HealthCheck = { kind: 'grpc', method: 'POST' };
  expect(healthCheckMessage(http).http).toEqual({ method: 'POST', tls: true, verifyTls: true });
  expect(healthCheckMessage(grpc).grpc).toEqual({});
});
