/** A data directory in which 0.2.0 stored invalid Consul records starts, serves and can be cleaned up. */

import { Resolver } from 'node:dns/promises';
import { once } from 'node:events';
import { createServer } from 'node:http';
import path from 'node:path';
import { poisonedNode, poisonedServices } from '../../../protocols/consul/poison.js';
import { freePort } from '../../../support/ports.js';
import { untilSucceeds } from '../../../support/until.js';
import { expectEqual } from '../../checks.js';
import type { Group } from '../../group.js';
import { MixedCluster } from '../../mixed-cluster.js';
import { otherPorts } from '../../ports.js';
import { run } from '../../processes.js';

const register = 'agent/service/register';

export const poisoned: Group = async ({ versions, checks }) => {
  const [client, peer, targetPort] = await otherPorts(3);
  const member = {
    name: 'n1',
    client: `127.0.0.1:${client}`,
    peer: `127.0.0.1:${peer}`,
    dns: `127.0.0.1:${await freePort()}`,
  };
  const cluster = new MixedCluster(versions, path.join(versions.work, 'poisoned'), [member]);

  let redirects = false;
  const target = createServer((_request, response) => {
    if (redirects) response.writeHead(302, { location: 'https://:8443/login' });
    response.end();
  }).listen(targetPort, '127.0.0.1');
  await once(target, 'listening');

  const request = async (route: string, init?: RequestInit): Promise<string> => {
    const response = await fetch(`http://${member.client}/${route}`, init);
    expectEqual(response.status, 200, `the status of ${route}`);
    return response.text();
  };
  const put = (route: string, body: object = {}) =>
    request(`v1/${route}`, { method: 'PUT', body: JSON.stringify(body) });
  const passes = async (name: string) => (await request(`v1/health/service/${name}?passing`)) !== '[]';
  const resolve = (name: string) => {
    const resolver = new Resolver();
    resolver.setServers([member.dns]);
    return resolver.resolve4(name).catch((error: NodeJS.ErrnoException) => error.code);
  };
  const quorate = (...args: string[]) =>
    run([...versions.new.command, ...args], { env: { QUORATE_ENDPOINTS: member.client } });

  try {
    await cluster.up('old');
    await put(register, { Name: 'good', Address: '10.0.0.1', Check: { TTL: '1h', Status: 'passing' } });
    await put(register, { Name: 'large', Tags: ['x'.repeat(450_000)], Check: { TTL: '1h' } });
    await put(register, { Name: 'redirected', Check: { HTTP: `http://127.0.0.1:${targetPort}/`, Interval: '1s' } });
    await untilSucceeds('the HTTP check passes', () => passes('redirected'));
    for (const { path: route, body } of [poisonedNode, ...poisonedServices]) await put(route, body);
    await cluster.stop(member.name);
    redirects = true;
    await cluster.up('new');

    await checks.check('a check that is redirected to an invalid URL is critical', () =>
      untilSucceeds('it is critical', async () => !(await passes('redirected'))),
    );
    await checks.check('only the services that cannot work are critical', async () => {
      for (const { name, isCritical } of poisonedServices) expectEqual(await passes(name), !isCritical, name);
    });
    await checks.check('every protocol serves the other records', async () => {
      for (const route of ['v1/catalog/services', 'v1/health/state/any', 'eureka/apps', 'api/v1/services'])
        expectEqual((await request(route)).includes('good'), true, `whether ${route} lists the good service`);
      expectEqual(await resolve('odd.node.consul'), 'ENOTFOUND');
      expectEqual(await resolve('good.service.consul'), ['10.0.0.1']);
    });
    await checks.check('a service over the size limit can update its check', async () => {
      await put('agent/check/pass/service:large');
      expectEqual(await passes('large'), true);
    });
    await checks.check('doctor lists the invalid records', async () => {
      const { output } = await quorate('doctor');
      const expected = ['/quorate/consul/node/odd', ...poisonedServices.map(({ name }) => `/default/${name}/`)];
      const missing = expected.filter((key) => !output.includes(key));
      expectEqual(missing, [], 'the records that are not listed');
    });
    await checks.check('the invalid records can be deleted', async () => {
      await put('agent/service/deregister/number-tcp');
      expectEqual((await quorate('cluster', 'invalid-records', '--delete')).code, 0, 'the exit code');
      for (const { name, isCritical } of poisonedServices)
        expectEqual(await passes(name), !isCritical, `${name} is kept`);
      const listed = JSON.parse((await quorate('cluster', 'invalid-records', '-o', 'json')).output);
      const keys = listed.records.map(({ key }: { key: string }) => key);
      expectEqual((await quorate('cluster', 'invalid-records', '--delete', ...keys)).code, 0, 'the exit code');
      const services = Object.keys(JSON.parse(await request('v1/catalog/services')));
      expectEqual(services, ['consul', 'good', 'large', 'redirected'], 'the remaining services');
    });
    await checks.check('no error boundary caught an exception', async () => {
      const counts = (await request('metrics')).split('\n').filter((line) => line.startsWith('quorate_faults_total'));
      expectEqual([...new Set(counts.map((line) => line.split(' ').at(-1)))], ['0'], 'the counts of exceptions');
    });
  } finally {
    target.closeAllConnections();
    target.close();
    await cluster.down();
  }
};
