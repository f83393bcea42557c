/** The consumers that need more than Node.js. */
import path from 'node:path';
import { freePort } from '../../../src/testing/index.js';
import { Greeter } from '../../clients/greeter.js';
import type { Launch } from '../../clients/languages.js';
import { Program } from '../../protocols/nacos/clients/program.js';
import { spring } from '../../protocols/nacos/clients/toolchains.js';
import { startEnvoy } from '../../protocols/xds/envoy/envoy.js';
import { httpGet } from '../../support/http-get.js';
import { Programs } from '../../support/programs.js';
import type { Consumer } from './consumers.js';

export const envoy: Consumer = {
  name: 'Envoy',
  namespace: 'envoy',
  program: 'proxied',
  async prepare(site, { members, namespace, token }) {
    const programs = new Programs();
    site.onStop(() => programs.endAll());
    return {
      proxy: await startEnvoy(programs, { servers: members.flatMap(({ xds }) => xds ?? []), namespace, token }),
    };
  },
};

/** Call `spring.build()` first. */
export const springCloudAlibaba: Consumer = {
  name: 'Spring Cloud Alibaba',
  namespace: 'default',
  program: 'proxied',
  cacheMs: 35_000,
  minDrainMs: 40_000,
  async prepare(site, { members, user, password }) {
    await site.admin.auth.grant(user, ['config read default/*', 'service register default/greeter']);
    await site.admin.config.put('default/greeter.properties', 'greeting.format=%d');
    const port = await freePort();
    const program = new Program(spring, {
      home: path.join(site.cluster.directory, 'spring'),
      env: { SPRING_CLOUD_NACOS_USERNAME: user, SPRING_CLOUD_NACOS_PASSWORD: password },
      properties: {
        'server.port': port,
        'spring.cloud.nacos.server-addr': members.map(({ nacos }) => nacos).join(),
        'spring.cloud.inetutils.ignored-interfaces': '.*',
        // Spring's default, which the example turns off.
        'spring.cloud.loadbalancer.cache.enabled': true,
      },
    });
    site.adopt(program.child, () => program.log());
    const proxy = `127.0.0.1:${port}`;
    await site.until('Spring has started', () => httpGet(`http://${proxy}/health`).then(Boolean, () => false));
    return { proxy };
  },
};

/** The unmodified program of a library's guide. */
export function libraryConsumer([name, launch]: [string, Launch]): Consumer {
  return {
    name,
    namespace: name,
    program: 'proxied',
    async prepare(site, { user }) {
      const service = `${name}/greeter`;
      await site.admin.auth.grant(user, [`config read ${service}.json`, `service register ${service}`]);
      await site.admin.config.put(`${service}.json`, { message: 'Hello' });
      const own = await site.admin.auth.createToken('greeter', { user });
      const env = {
        QUORATE_ENDPOINTS: site.cluster.endpoints.join(),
        QUORATE_TOKEN: own.secret,
        QUORATE_SERVICE: service,
        // The program listens where it registers, by default on the route to the members.
        QUORATE_ADDRESS: '127.0.0.1',
      };
      const greeter = new Greeter(launch, await freePort(), site.cluster.directory, env);
      site.adopt(greeter.child, greeter.log);
      await site.until(`${name} has started`, async () => (await greeter.get()) !== undefined);
      return { proxy: `127.0.0.1:${greeter.port}`, callPath: `/call/${name}/` };
    },
  };
}
