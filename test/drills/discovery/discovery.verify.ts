/** The discovery drill with the consumers that need more than Node.js. */
import path from 'node:path';
import { expect, it } from 'vitest';
import { freePort } from '../../../src/testing/index.js';
import { Program } from '../../protocols/nacos/clients/program.js';
import { spring } from '../../protocols/nacos/clients/toolchains.js';
import { startEnvoy } from '../../protocols/xds/envoy/envoy.js';
import { httpGet } from '../../support/http-get.js';
import { Programs } from '../../support/programs.js';
import { type Consumer, nodeConsumers } from './consumers.js';
import { runDiscoveryDrill } from './run.js';

const envoy: Consumer = {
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

const springCloudAlibaba: Consumer = {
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

it('planned changes fail no request, and failures end soon after a crash', async () => {
  await spring.build();
  expect(await runDiscoveryDrill([...nodeConsumers, envoy, springCloudAlibaba], 3)).toEqual([]);
});
