import { expect, it } from 'vitest';
import { spring } from '../../protocols/nacos/clients/toolchains.js';
import { nodeConsumers } from './consumers.js';
import { envoy, springCloudAlibaba } from './foreign-consumers.js';
import { runDiscoveryDrill } from './run.js';

it('planned changes fail no request, and failures end soon after a crash', async () => {
  await spring.build();
  expect(await runDiscoveryDrill([...nodeConsumers, envoy, springCloudAlibaba])).toEqual([]);
});
