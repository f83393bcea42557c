/** Visits every page of an empty cluster and of a large one. */
import type { Page } from 'playwright-core';
import { inParallel } from '../../../bench/in-parallel.js';
import type { TestCluster } from '../../support/cluster.js';
import { freePorts } from '../../support/ports.js';
import { loaded } from '../user-actions.js';
import type { Camera } from './camera.js';

const pages = {
  overview: '/',
  services: '/services',
  service: '/services/prod/edge',
  instance: '/services/prod/edge/i-1',
  config: '/config',
  document: '/config/prod/service-1/app.yaml',
  'namespace-releases': '/config/prod?view=releases',
  proposals: '/config/prod?view=proposals',
  schemas: '/config/prod?view=schemas',
  releases: '/releases',
  changes: '/changes',
  hosts: '/hosts',
  keys: '/keys',
  members: '/members',
  usage: '/usage',
  access: '/access',
  tokens: '/access?view=tokens',
  webhooks: '/webhooks',
};

export async function photographEveryPage(page: Page, camera: Camera, scene: string): Promise<void> {
  for (const [name, url] of Object.entries(pages)) {
    await page.goto(url);
    await loaded(page);
    await camera.take(page, `${scene}-${name}`);
  }
}

/** Registers 10,000 instances on 5,000 hosts: half in one service, and half in 500 others. Some are down. */
export async function fillCluster(cluster: TestCluster): Promise<void> {
  const { registry, config } = cluster.client();
  const [port = 0] = await freePorts(1);
  const nameOf = (n: number) => ({
    namespace: 'prod',
    service: n < 5000 ? 'edge' : `service-${n % 500}`,
    id: `i-${n}`,
  });
  await inParallel(500, 50, async (n) => {
    await config.put(`prod/service-${n}/app.yaml`, 'timeout: 5s\n', { author: 'ann', comment: 'first version' });
  });
  await inParallel(10_000, 200, async (n) => {
    const place = { address: `127.1.${Math.floor(n / 250) % 20}.${1 + (n % 250)}`, port, zone: 'abc'.charAt(n % 3) };
    const status = n % 211 === 0 ? 'DOWN' : 'UP';
    await registry.grant({ ...nameOf(n), ...place, status, version: '1.4.2' }, { ttlMs: 3_600_000, timeoutMs: 60_000 });
  });
  for (let n = 4980; n < 5012; n++)
    await registry.setStatus(nameOf(n), 'DOWN', { operator: 'ben', reason: 'rack 7 lost power' });
}
