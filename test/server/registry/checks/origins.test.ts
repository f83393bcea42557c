/** Members often cannot reach an instance that was copied from another system, so they do not probe it by default. */
import { afterEach, beforeEach, expect, it, onTestFinished } from 'vitest';
import { silentLog } from '../../../../src/base/log.js';
import { healthCheckMessage } from '../../../../src/client/registry/health-check.js';
import { HealthChecks } from '../../../../src/server/registry/checks/health-checks.js';
import { Health } from '../../../../src/wire/proto/gen/quorate/v1/Health.js';
import { registryService } from '../../../../src/wire/proto/gen/quorate.js';
import { httpTarget } from '../../../probes/targets.js';
import { type Api, startApi } from '../../api-client.js';

const name = { namespace: 'prod', service: 'web' };
const origin = { kind: 'kubernetes', name: 'eu1', id: 'c1' };
let api: Api;

beforeEach(async () => {
  api = await startApi();
});
afterEach(() => api.stop());

const registration = (id: string, fields: object) => ({
  instance: { ...name, id, address: '127.0.0.1', port: 1, ...fields },
  ttlMs: 60_000,
});

it("an instance with an origin gets its own checks, but not its service's", async () => {
  const { port } = await httpTarget();
  const checks = [healthCheckMessage({ kind: 'http', port, path: '/307?/elsewhere' })];
  await api.client.call(registryService.register, registration('earlier', { origin }));
  await api.client.call(registryService.putService, { settings: { namespace: 'prod', name: 'web', checks } });
  for (const [id, fields] of Object.entries({ later: { origin }, own: { origin, checks }, plain: {} }))
    await api.client.call(registryService.register, registration(id, fields));
  const engine = new HealthChecks({ replica: api.replica, isConnected: () => false, log: silentLog });
  engine.start();
  onTestFinished(() => engine.stop());
  await expect
    .poll(async () => (await api.client.call(registryService.listInstances, name)).instances)
    .toMatchObject([
      { id: 'earlier', health: Health.PASSING, origin },
      { id: 'later', health: Health.PASSING, origin },
      { id: 'own', health: Health.FAILING },
      { id: 'plain', health: Health.FAILING, origin: null },
    ]);
  expect(engine.status().instances).toBe(2);
});

it.each([
  ['kind', ''],
  ['name', 'a/b'],
  ['id', 'x'.repeat(5_000)],
])('an invalid origin.%s is rejected', async (field, value) => {
  const request = registration('a', { origin: { ...origin, [field]: value } });
  expect((await api.client.failure(registryService.register, request)).text).toContain(`instance.origin.${field}`);
});
