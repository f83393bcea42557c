import { expect, it } from 'vitest';
import { startAnalysisApi } from '../server/config/analysis-api.js';

it('warns if it creates the service, because the name may be mistyped', async () => {
  const { client, quorate } = await startAnalysisApi();
  const instance = { namespace: 'prod', service: 'web', id: 'a', address: '127.0.0.1', port: 1 };
  await client().registry.grant(instance, { ttlMs: 60_000 });
  const set = (name: string) => quorate('service', 'set', name, '--policy', 'round_robin');
  expect(await set('prod/wbe')).toEqual({
    code: 0,
    output: expect.stringContaining('warning: prod/wbe had no instances or settings'),
  });
  for (const name of ['prod/wbe', 'prod/web']) expect((await set(name)).output).not.toContain('warning');
});

it.each([
  ['--min-usable 5', 'has 2 usable instances and a minimum of 5'],
  ['--min-usable 2', 'has 2 usable instances and a minimum of 2'],
  ['--min-usable 1', undefined],
  ['--self-preservation-min 4', 'has 3 instances, so self-preservation cannot trigger'],
  ['--self-preservation-min 3', undefined],
])('warns about %s only if the service is too small for it', async (flags, warning) => {
  const { client, quorate } = await startAnalysisApi();
  for (const [at, status] of (['UP', 'UP', 'DOWN'] as const).entries()) {
    const instance = { namespace: 'prod', service: 'web', id: `i${at}`, address: '127.0.0.1', port: at + 1, status };
    await client().registry.grant(instance, { ttlMs: 60_000 });
  }
  expect(await quorate('service', 'set', 'prod/web', ...flags.split(' '))).toEqual({
    code: 0,
    output: warning ? expect.stringContaining(`warning: prod/web ${warning}`) : expect.not.stringContaining('warning'),
  });
});
