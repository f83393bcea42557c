/** The compiler demands an entry for each new field in these tables, and the tests then check the code that reads it. */
import { describe, expect, test } from 'vitest';
import type { AllFields } from '../../../src/base/all-fields.js';
import { type JsonObject, parseObject } from '../../../src/base/json/json-object.js';
import { KNOWN_LEVEL } from '../../../src/base/levels.js';
import type { AssignedField } from '../../../src/base/registry/assigned-field.js';
import { healthCheckMessage, healthChecksOf } from '../../../src/client/registry/health-check.js';
import { withResults } from '../../../src/core/machine/registry/instance-json.js';
import { checksWithSecrets, healthCheckJson } from '../../../src/core/model/health-check.js';
import { checkInstance, instanceJson } from '../../../src/core/model/instance.js';
import type { KeyVersion } from '../../../src/core/model/key-version.js';
import { checkRequest, currentCheck } from '../../../src/programs/apply/kinds/health-check.js';
import { checkJson, checkMessage } from '../../../src/protocols/quorate/http/services.js';
import { Check } from '../../../src/wire/http/services.js';
import {
  type GrpcCheck,
  HealthCheck,
  type HealthCheckIn,
  type HttpCheck,
  Instance,
  type InstanceIn,
} from '../../../src/wire/proto/gen/quorate.js';
import { thrownError } from '../../support/thrown-error.js';

describe('the fields of a registration', () => {
  const minimal = { namespace: 'prod', service: 'compute', id: 'c-1', address: '10.0.0.1' };
  const received = (fields: InstanceIn) => Instance.decode(Instance.encode({ ...minimal, ...fields }));

  // checkOrigin and checkProtocolFields validate the omitted ones.
  const invalid = {
    namespace: 'a/b',
    service: 'a/b',
    id: 'a/b',
    address: 'a b',
    port: 65_536,
    ports: { metrics: 65_536 },
    weight: 10_001,
    zone: '\n',
    version: '\n',
    metadata: { '': 'x' },
    status: 9,
    checks: [{}],
  } satisfies AllFields<Instance, AssignedField | 'origin' | 'protocolFields'>;

  test.each(Object.entries(invalid))('checkInstance validates %s', (field, value) => {
    expect(thrownError(() => checkInstance(received({ [field]: value }))).message).toContain(`instance.${field}`);
  });

  // The omitted fields do not decide what is probed. Changing which do requires a feature level.
  const endpoint = {
    address: '10.0.0.2',
    port: 81,
    ports: { metrics: 9090 },
    checks: [{ http: {} }],
    origin: { kind: 'region', name: 'eu' },
  } satisfies AllFields<
    Instance,
    | AssignedField
    | 'namespace'
    | 'service'
    | 'id'
    | 'weight'
    | 'zone'
    | 'version'
    | 'metadata'
    | 'status'
    | 'protocolFields'
  >;

  function healthAfter(change: InstanceIn): unknown {
    const stored = (fields: InstanceIn): JsonObject =>
      parseObject(instanceJson(received({ checks: [{ tcp: {} }], ...fields }), 1)) ?? {};
    const known = { ...stored({}), health: 'PASSING' };
    return parseObject(withResults(stored(change), known, { level: KNOWN_LEVEL, serviceChecks: false }, 2))?.health;
  }

  test.each(Object.entries(endpoint))('sameEndpoint discards the check results if %s changes', (field, value) => {
    expect([healthAfter({ zone: 'eu-1' }), healthAfter({ [field]: value })]).toEqual(['PASSING', 'UNCHECKED']);
  });
});

describe('the fields of a health check', () => {
  const received = (check: HealthCheckIn) => HealthCheck.decode(HealthCheck.encode(check));

  // For each field, a value other than the default.
  const tls = {
    tls: true,
    verifyTls: true,
    serverName: 'compute.test',
  } as const;
  const grpc = { service: 'compute', ...tls } as const satisfies AllFields<GrpcCheck>;
  const http = {
    path: '/ready',
    method: 'POST',
    headers: { host: 'compute.test' },
    body: 'ping',
    followRedirects: true,
    ...tls,
  } as const satisfies AllFields<HttpCheck>;
  const common = {
    port: 81,
    intervalMs: 7_000,
    timeoutMs: 700,
    rise: 7,
    fall: 8,
  } as const satisfies AllFields<HealthCheck, 'kind' | 'grpc' | 'http' | 'tcp'>;

  const checks = [{ grpc }, { http }, { tcp: {} }].map((kind) => received({ ...kind, ...common }));

  const roundTrips: Record<string, (all: HealthCheck[]) => HealthCheckIn[]> = {
    storage: (all) =>
      checksWithSecrets({
        value: Buffer.from(JSON.stringify({ checks: all.map(healthCheckJson) })) as Uint8Array,
      } as KeyVersion),
    'the client': (all) => healthChecksOf(all).map(healthCheckMessage),
    HTTP: (all) => all.map((check) => checkMessage(Check.parse(checkJson(check)))),
    'export and apply': (all) => healthChecksOf(all).map(currentCheck).map(checkRequest).map(healthCheckMessage),
  };

  test.each(Object.entries(roundTrips))('survive %s', (_name, roundTrip) => {
    expect(roundTrip(checks).map(received)).toEqual(checks);
  });
});
