/** An evacuated region with a frozen namespace, before and after its sync is lost. */
import type { Page } from 'playwright-core';
import { setEvacuation } from '../../../src/programs/region/region-client.js';
import { openConnection } from '../../../src/terminal/connect/connect.js';
import type { TestCluster } from '../../support/cluster.js';
import { loaded, press, sees } from '../user-actions.js';
import type { Camera } from './camera.js';

export async function photographEvacuation(page: Page, cluster: TestCluster, camera: Camera): Promise<void> {
  const { registry, config } = cluster.client();
  const origin = { kind: 'region', name: 'eu' };
  const pay = { namespace: 'prod', service: 'pay', address: '127.0.0.1' };
  const local = [1, 2, 3].map((port) => ({ ...pay, id: `p-${port}`, port }));
  const ofSync = [
    ...[4, 5].map((port) => ({ ...pay, id: `eu.p-${port}`, port, origin })),
    { ...pay, namespace: 'quorate-sync', service: 'eu', id: 'r-1', port: 6, origin },
  ];
  for (const instance of [...local, ...ofSync]) await registry.grant(instance, { ttlMs: 3_600_000 });
  const connection = openConnection({ endpoints: cluster.endpoints, tls: undefined });
  const fields = { patterns: ['prod/pay*'], region: 'eu', operatorName: 'ann', reason: 'network maintenance' };
  await setEvacuation(connection, 'start', { ...fields, revision: await setEvacuation(connection, 'request', fields) });
  await connection.close();
  await config.policies.freeze('prod', { until: '+2h', reason: 'incident 4711', author: 'ben' });

  const open = async (view: string, url: string, text: string) => {
    await page.goto(url);
    await sees(page, text);
    await loaded(page);
    await camera.take(page, view);
  };
  await open('evacuated', '/', 'Evacuated by ann');
  await press(page, 'End evacuation of prod/pay*');
  await camera.take(page, 'end-evacuation');
  await open('evacuated-services', '/services', 'Evacuated by ann');
  await open('evacuated-service', '/services/prod/pay', 'Evacuated by ann');
  await open('evacuated-instance', '/services/prod/pay/p-1', 'Evacuated by ann');
  await page.goto('/changes?namespace=prod');
  await press(page, 'Freeze');
  await sees(page.getByRole('dialog'), 'This shortens');
  await camera.take(page, 'shorten-freeze');
  for (const instance of ofSync) await registry.deregister(instance);
  await open('evacuation-suspended', '/', 'despite an evacuation');
}
