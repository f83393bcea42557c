/** These warnings appear once per process. */
import { expect, onTestFinished, test } from 'vitest';
import { registryService } from '../../../src/wire/proto/gen/quorate.js';
import { FakeCluster } from '../fake-server.js';
import { captureWarnings } from '../warnings.js';

const instance = { namespace: 'p', service: 's', id: 'i', address: '127.0.0.1', port: 1 };

test('an explicit 0 that selects a default warns once, and the weight 0 is rejected', async () => {
  const cluster = await FakeCluster.start(1);
  onTestFinished(() => cluster.stop());
  const client = cluster.client();
  cluster.member(0).onUnary(registryService.register, (_, call) => call.respond({ lease: '1', ttlMs: 60_000 }));
  const warnings = captureWarnings();
  cluster.member(0).onUnary(registryService.putService, (_, call) => call.respond({}));
  const registration = await client.registry.register({ ...instance, weight: 1, checks: [{ kind: 'tcp', port: 0 }] });
  await client.registry.putService('p', 's', { guard: { off: true, holdMs: 0 }, minUsable: 0 });
  expect(warnings).toEqual([]);
  const refusal = /weight must be 1 to 10000.*drain/;
  await expect(registration.update({ weight: 0 })).rejects.toThrow(refusal);
  await expect(client.registry.grant({ ...instance, weight: 0 })).rejects.toThrow(refusal);
  expect(registration.instance.weight).toBe(1);
  await client.registry.putService('p', 's', { guard: { holdMs: 0 }, routing: { retry: { maxAttempts: 0 } } });
  expect(warnings).toEqual([
    expect.stringMatching(/^QUORATE_USAGE retry.maxAttempts is 0/),
    expect.stringMatching(/^QUORATE_USAGE guard.holdMs is 0/),
  ]);
});
