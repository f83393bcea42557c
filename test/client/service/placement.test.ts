import { expect, test } from 'vitest';
import { hostRoutes, type InstanceOptions, place, type Routes } from '../../../src/client/service/placement.js';

const routed: Routes = { toCluster: async () => '10.0.0.5', likelyHost: async () => 'unused' };
const unrouted = (host: string): Routes => ({ toCluster: async () => undefined, likelyHost: async () => host });

async function summary(env: NodeJS.ProcessEnv, options: InstanceOptions = {}, routes = routed): Promise<string> {
  const { instance, listen, isSupervised } = await place('prod/web', options, env, routes);
  const { namespace, service, id, address, port } = instance;
  return `${namespace}/${service}/${id} at ${address} ${port} on ${listen.host} ${listen.port}${isSupervised ? ', supervised' : ''}`;
}

test.for<[NodeJS.ProcessEnv, InstanceOptions, string]>([
  [{}, {}, 'prod/web/10.0.0.5-8080 at 10.0.0.5 8080 on 10.0.0.5 8080'],
  [
    { QUORATE_SERVICE: '', QUORATE_ADDRESS: '', PORT: '' },
    {},
    'prod/web/10.0.0.5-8080 at 10.0.0.5 8080 on 10.0.0.5 8080',
  ],
  [{ QUORATE_SERVICE: 'test/api', QUORATE_ADDRESS: 'a.b', PORT: '81' }, {}, 'test/api/a.b-81 at a.b 81 on a.b 81'],
  [{ QUORATE_ADDRESS: 'a.b', PORT: '81' }, { address: 'c', port: 82, id: 'me' }, 'prod/web/me at c 82 on c 82'],
  [{ QUORATE_ADDRESS: '[::1]' }, {}, 'prod/web/1-8080 at [::1] 8080 on ::1 8080'],
  [{ QUORATE_ADDRESS: '0.0.0.0' }, {}, 'prod/web/10.0.0.5-8080 at 10.0.0.5 8080 on 0.0.0.0 8080'],
  [{ QUORATE_LISTEN: '[::]:90' }, {}, 'prod/web/10.0.0.5-8080 at 10.0.0.5 8080 on :: 90'],
  [{ QUORATE_LISTEN: ':90' }, {}, 'prod/web/10.0.0.5-8080 at 10.0.0.5 8080 on 0.0.0.0 90'],
  [
    { QUORATE_INSTANCE: 'test/api/one', QUORATE_INSTANCE_ADDRESS: 'a.b', PORT: '81' },
    { address: 'c', port: 82, id: 'me' },
    'test/api/one at a.b 81 on a.b 81, supervised',
  ],
])('the variables %j and the options %j', async ([env, options, expected]) => {
  expect(await summary(env, options)).toBe(expected);
});

test('without a route to the cluster, the address is a wildcard and the ID is still unique', async () => {
  expect(await summary({}, {}, unrouted('10.0.0.6'))).toBe('prod/web/10.0.0.6-8080 at 0.0.0.0 8080 on 0.0.0.0 8080');
  expect(await summary({}, {}, unrouted('fd00::6'))).toBe('prod/web/fd00-6-8080 at :: 8080 on :: 8080');
});

test('a cluster on loopback gives a loopback address', async () => {
  expect(await hostRoutes(['127.0.0.1:1']).toCluster(undefined)).toBe('127.0.0.1');
});

test('the zone and version come from their variables, and other fields from the options', async () => {
  const options = { version: 'v2', weight: 5, metadata: { tier: 'gold' }, ports: { metrics: 9 } };
  const { instance } = await place('prod/web', options, { QUORATE_ZONE: 'a', QUORATE_VERSION: 'v1' }, routed);
  expect(instance).toMatchObject({ ...options, zone: 'a' });
});

test.for<[NodeJS.ProcessEnv, InstanceOptions, string]>([
  [{ PORT: 'http' }, {}, 'PORT must be a number from 1 to 65535, not "http"'],
  [{ PORT: '0' }, {}, 'PORT must be'],
  [{}, { port: 0 }, 'port must be an integer from 1 to 65535'],
  [{ QUORATE_LISTEN: '::1:80' }, {}, 'put an IPv6 address in brackets'],
  [{ QUORATE_SERVICE: 'web' }, {}, 'namespace/service'],
  [{ QUORATE_SERVICE: 'prod/a b' }, {}, "'prod/a b' is not a valid service name"],
])('rejects the variables %j and the options %j', async ([env, options, message]) => {
  await expect(summary(env, options)).rejects.toThrow(message);
});

test.for(['shop/a b', 'my shop/a', 'shop/-a', `shop/${'a'.repeat(129)}`])(
  'rejects the name %s, which no member would accept',
  async (name) => {
    await expect(place(name, {}, {}, routed)).rejects.toMatchObject({ reason: 'INVALID_NAME' });
  },
);
