import { expect, it } from 'vitest';
import { instanceKey } from '../../src/core/model/registry-keys.js';
import { setHealth } from '../core/machine/builders.js';
import { startAnalysisApi } from '../server/config/analysis-api.js';

it('service list does not count an instance that fails its checks as usable', async () => {
  const { client, quorate, replica } = await startAnalysisApi();
  const instance = { namespace: 'prod', service: 'web', id: 'a', address: '127.0.0.1', port: 1 };
  await client().registry.grant({ ...instance, checks: [{ kind: 'tcp' }] }, { ttlMs: 60_000 });
  const lease = replica.machine.leaseOf(instanceKey('prod', 'web', 'a')) ?? '';
  for (const [health, usable] of [
    ['PASSING', 1],
    ['FAILING', 0],
  ] as const) {
    replica.apply(setHealth('a', health, lease, 'HTTP 503'));
    for (const namespace of [[], ['prod']])
      expect((await quorate('service', 'list', ...namespace)).output).toMatch(
        new RegExp(`USABLE\\n.*web +1 +1 +${usable}\\n`),
      );
  }
});

it('config policy list covers all namespaces by default, including empty ones', async () => {
  const { client, quorate } = await startAnalysisApi();
  const { policies } = client().config;
  for (const name of ['prod/web/*', 'prod/db/*', 'new/*']) await policies.put(name, { requireRelease: true });
  await policies.freeze('shop', { reason: 'sale', until: '+1h' });
  const listed = async (...namespace: string[]) =>
    (await quorate('config', 'policy', 'list', ...namespace)).output.match(/^\S+\*|^\S+ is frozen/gm);
  expect(await listed()).toEqual(['shop is frozen', 'new/*', 'prod/db/*', 'prod/web/*']);
  expect(await listed('new')).toEqual(['new/*']);
});

it('config schema list covers all namespaces by default', async () => {
  const { client, quorate } = await startAnalysisApi();
  expect(await quorate('config', 'schema', 'list')).toMatchObject({ code: 0 });
  const names = ['new/*', 'prod/db/*', 'prod/web/*'];
  for (const name of names) await client().config.schemas.put(name, { type: 'object' });
  expect((await quorate('config', 'schema', 'list')).output.match(/^\S+\*/gm)).toEqual(names);
});
