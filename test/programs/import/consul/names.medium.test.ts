/** Consul ignores case in the catalog's names, and its CLI takes a namespace and a partition from the environment. */
import { beforeEach, describe, expect, it, onTestFinished } from 'vitest';
import { ConsulApi } from '../../../protocols/consul/consul-api.js';
import { register } from '../../../support/registered.js';
import { until } from '../../../support/until.js';
import type { FakeNode } from './fake-consul.js';
import { ImportFixture } from './fixture.js';

let test: ImportFixture;
beforeEach(async () => {
  test = await ImportFixture.start();
});

const equal = { code: 0, text: expect.stringContaining('and so is the catalog') };
const running = (Service: string, Address = '10.0.0.1'): FakeNode => ({ Address, services: { web: { Service } } });
const passing = async (): Promise<string[]> =>
  (await test.cluster.get('health/service/web?passing')).json.map(({ Node }: { Node: { Node: string } }) => Node.Node);

describe('a check that spells its node in another case', () => {
  const failing = { ...running('web'), checks: [{ Node: 'web01', CheckID: 'disk', Status: 'critical' }] };

  it('is copied', async () => {
    test.consul.setNode('WEB01', failing);
    expect(await test.run()).toEqual(equal);
    expect([await test.instances('web'), await passing()]).toEqual([['WEB01/web'], []]);
  });

  it('is followed', async () => {
    test.consul.setNode('WEB01', running('web'));
    const stop = await test.follow();
    expect(await passing()).toEqual(['WEB01']);
    test.consul.setNode('WEB01', failing);
    await until('the check is copied', async () => (await passing()).length === 0);
    expect(await stop()).toEqual(equal);
  });
});

it('keeps the nodes and services of a case-sensitive source apart', async () => {
  const source = await ConsulApi.start();
  onTestFinished(() => source.stop());
  for (const [Node, Address, Service, Status] of [
    ['WEB01', '10.0.0.1', 'web', 'critical'],
    ['web01', '10.0.0.2', 'web', 'passing'],
    ['Web01', '10.0.0.3', 'Web', 'warning'],
  ])
    await source.put('catalog/register', { Node, Address, Service: { Service }, Check: { CheckID: 'disk', Status } });
  const from = `127.0.0.1:${source.api.server.port}`;
  expect(await test.command(['--from-consul', from, '--state', test.stateFile])).toEqual(equal);
  expect(await passing()).toEqual(['web01']);
});

it('copies and compares the instances that a traffic split withholds', async () => {
  const { replica } = test.cluster.api;
  test.consul.setNode('a', running('web'));
  register(replica, { namespace: 'default', service: 'web', version: 'v2' });
  const json = Buffer.from(JSON.stringify({ routing: { split: [{ version: 'v2', percent: 100 }] } }));
  replica.apply({ kind: 'putService', namespace: 'default', service: 'web', json, ifVersion: undefined });
  expect(await test.run()).toEqual(equal);
  expect(await passing()).toEqual(['ip-10-0-0-1']);
});

it('reports a service that Consul has under two spellings, until it has one', async () => {
  test.consul.setNode('a', running('web'));
  test.consul.setNode('b', running('Web', '10.0.0.2'));
  expect(await test.run()).toEqual({ code: 1, text: expect.stringMatching(/different: .*one spelling.*"Web", "web"/) });
  test.consul.setNode('b', running('web', '10.0.0.2'));
  expect(await test.run()).toEqual(equal);
  expect(await passing()).toEqual(['a', 'b']);
});

it("does not copy Consul's servers along with a service named Consul", async () => {
  test.consul.setNode('server', running('consul'));
  test.consul.setNode('a', running('Consul', '10.0.0.2'));
  expect(await test.run()).toEqual({ code: 0, text: expect.stringContaining('(1 service, 1 node)') });
});

it.each(['CONSUL_NAMESPACE', 'CONSUL_PARTITION'])('stops unless %s names the default', async (variable) => {
  test.consul.setKey('a', '1');
  test.environment[variable] = 'team-a';
  for (const flags of [[], ['--prefix', 'a'], ['--follow']])
    expect(await test.run(...flags)).toEqual({ code: 2, text: expect.stringContaining(`${variable} is "team-a"`) });
  expect((await test.cluster.get('kv/a')).status).toBe(404);
  for (const value of ['', 'default']) {
    test.environment[variable] = value;
    expect(await test.run()).toEqual(equal);
  }
});
