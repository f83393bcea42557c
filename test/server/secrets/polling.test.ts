/** Secrets and permissions of consumers that poll. */
import { expect, it } from 'vitest';
import { HttpConsumer } from '../config/http-consumer.js';
import { password, secret, startMember } from './fixture.js';

it('gives an HTTP consumer a secret canary only with the permission, and hides its rejection reason', async () => {
  const { config, users, endpoint, audited } = await startMember();
  await config.put(password, 'old', secret);
  const consumerWith = (...grants: string[]) =>
    new HttpConsumer(endpoint, password, 'web', { authorization: `Bearer ${users.with(...grants).secret}` });
  expect([await consumerWith().poll(), (await config.consumers(password)).total]).toEqual([403, 0]);

  const consumer = consumerWith('config read prod', 'config secrets prod');
  await consumer.sync();
  await config.release(password, 'hunter2', { ...secret, steps: [{ count: 1 }], manual: true });
  expect(await consumer.sync()).toBe('hunter2');
  await consumer.poll({ rejected: 'hunter2 is too short' });
  // Another user's poll under the same name neither gets the secret nor clears the rejection.
  expect(await consumerWith('config read prod').poll()).toBe(403);
  expect((await config.consumers(password)).consumers[0]).toMatchObject({ name: 'web', refusal: '(secret)' });
  expect((await audited.summaries()).join()).toContain(`config secrets ${password} ok`);
});

it('never shows a secret through a Consul mount, nor counts the host as its consumer', async () => {
  const { config, users, keyFile, serve } = await startMember();
  const mounts = [{ prefix: 'config/', namespace: 'prod' }];
  const endpoint = await serve(keyFile, { consul: { datacenter: 'dc1', namespace: 'default', mounts } });
  const headers = { 'x-consul-token': users.session('root') };
  const send = (path: string, init = {}) => fetch(`http://${endpoint}/v1/${path}`, { headers, ...init });
  await config.put(password, 'hunter2', secret);
  await config.put('prod/db/url', 'pg');
  expect((await send('kv/config/db/password?raw')).status).toBe(404);
  expect(await (await send('kv/?keys')).json()).toEqual(['config/db/url']);
  expect(await (await send('kv/config/?recurse&index=1')).json()).toMatchObject([{ Key: 'config/db/url' }]);
  const body = JSON.stringify([{ KV: { Verb: 'get-tree', Key: 'config/' } }]);
  expect(await (await send('txn', { method: 'PUT', body })).text()).not.toContain('password');
  const totals = [await config.consumers(password), await config.consumers('prod/db/url')].map(({ total }) => total);
  expect(totals).toEqual([0, 1]);
});
