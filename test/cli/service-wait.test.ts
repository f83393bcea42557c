import { expect, it } from 'vitest';
import { instanceKey } from '../../src/core/model/registry-keys.js';
import { setHealth } from '../core/machine/builders.js';
import { startAnalysisApi } from '../server/config/analysis-api.js';

async function start() {
  const { client, quorate, replica } = await startAnalysisApi();
  const instance = { namespace: 'prod', service: 'web', id: 'a', address: '127.0.0.1', port: 1 };
  await client().registry.grant({ ...instance, checks: [{ kind: 'tcp' }] }, { ttlMs: 60_000 });
  const lease = replica.machine.leaseOf(instanceKey('prod', 'web', 'a')) ?? '';
  const check = (health: 'PASSING' | 'FAILING') => replica.apply(setHealth('a', health, lease, 'HTTP 503'));
  check('FAILING');
  return { check, wait: (...words: string[]) => quorate('service', 'wait', ...words) };
}

it('returns once the instance passes its checks', async () => {
  const { check, wait } = await start();
  const waiting = wait('prod/web/a');
  expect(await wait('prod/web/a', '--wait', '1ms')).toMatchObject({
    code: 1,
    output: expect.stringMatching(/HTTP 503/),
  });
  check('PASSING');
  expect(await waiting).toMatchObject({ code: 0, output: expect.stringContaining('prod/web/a: usable') });
});

it.each([
  ['prod/web', 0, /1 usable instance/],
  ['prod/web --count 2', 1, /has 1 usable instance instead of 2 after 1ms: no other instance is registered/],
  ['prod/web/b', 1, /it is not registered; the service has IDs such as a/],
  ['prod/db', 1, /no instances are registered/],
  ['prod/web/a --count 2', 2, /--count needs a service/],
  ['prod/web --count 0', 2, /at least 1/],
])('%s exits with %i', async (words, code, text) => {
  const { check, wait } = await start();
  check('PASSING');
  expect(await wait(...words.split(' '), '--wait', '1ms')).toEqual({ code, output: expect.stringMatching(text) });
});
