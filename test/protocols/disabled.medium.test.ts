import { Metadata } from '@grpc/grpc-js';
import { expect, test } from 'vitest';
import { Code } from '../../src/base/errors.js';
import { exportHeader } from '../../src/base/settings/optional-protocols.js';
import { withoutDisabledProtocols } from '../../src/member/settings/disabled-protocols.js';
import { parseSettings } from '../../src/member/settings/settings.js';
import { kvService, lockService, watchService } from '../../src/wire/proto/gen/etcd.js';
import { collect } from '../server/api-client.js';
import { get, post } from '../server/http/http-client.js';
import { sendFourLetterWord } from './zookeeper/client.js';
import { startMember } from './zookeeper/fixture.js';

const key = Buffer.from('a');
const paths = { consul: '/v1/status/leader', eureka: '/eureka/apps', prometheus: '/sd/prometheus', console: '/' };

test.each(Object.keys(paths))('%s can be disabled independently', async (protocol) => {
  const { port } = (await startMember({ enabled: { [protocol]: false } })).api.server;
  for (const [name, path] of Object.entries(paths)) {
    const { status, text } = await get(port, path);
    expect([status === 501, text.includes(`${name}.enabled`)], path).toEqual([name === protocol, name === protocol]);
  }
});

test("etcd's API can be disabled, with its gateway; probes and metrics stay", async () => {
  const { client, server } = (await startMember({ enabled: { etcd: false } })).api;
  const rejected = { code: Code.UNIMPLEMENTED, text: expect.stringContaining('etcd.enabled') };
  expect(await client.failure(kvService.range, { key })).toMatchObject(rejected);
  expect(await client.failure(lockService.lock, { name: key })).toMatchObject(rejected);
  expect((await collect(client.bidi(watchService.watch))).error).toMatchObject(rejected);
  for (const path of ['/v3/kv/range', '/v3beta/watch'])
    expect(await post(server.port, path, {})).toMatchObject({ status: 501, text: rejected.text });
  for (const path of ['/livez', '/readyz', '/health', '/metrics', '/api/v1/cluster'])
    expect((await get(server.port, path)).status, path).toBe(200);
});

test('the export header allows only reads, and only with permission', async () => {
  const { api, users } = await startMember({ enabled: { etcd: false } });
  const metadata = Metadata.fromHttp2Headers({ [exportHeader]: 'true' });
  expect(await api.client.call(kvService.range, { key }, {}, metadata)).toMatchObject({ kvs: [] });
  expect(await api.client.failure(kvService.put, { key }, {}, metadata)).toMatchObject({ code: Code.UNIMPLEMENTED });
  users.enable();
  expect((await api.client.failure(kvService.range, { key }, {}, metadata)).text).toContain('user name is empty');
});

test("ZooKeeper's protocol can be disabled", async () => {
  const { open, address, warnings } = await startMember({ enabled: { zookeeper: false } });
  await expect(open()).rejects.toThrow();
  expect(warnings).toEqual([expect.stringContaining('zookeeper.enabled')]);
  expect(await sendFourLetterWord(address, 'ruok')).toContain('zookeeper.enabled');
});

const settingsWith = (enabled: string) => `cluster: c
members: [{ name: n1, client: 127.0.0.1:1, peer: 127.0.0.1:2, zookeeper: 127.0.0.1:3 }]
zookeeper: { enabled: ${enabled} }
etcd: { enabled: ${enabled}, origins: ["http://localhost:6"] }
consul: { enabled: ${enabled}, address: 127.0.0.1:4, dns: 127.0.0.1:5 }
eureka: { enabled: ${enabled}, peers: ["http://127.0.0.1:7/eureka/"] }
`;

test('the ports and peers of a disabled protocol are ignored, each with a warning', () => {
  expect(withoutDisabledProtocols(parseSettings(settingsWith('false'), 'c.yml'))).toMatchObject({
    members: [{ zookeeperAddress: undefined }],
    etcd: { origins: [] },
    consul: { address: undefined, dnsAddress: undefined },
    eureka: { peers: [] },
    notes: [
      'the zookeeper address of n1 is ignored, because zookeeper.enabled is false',
      'etcd.origins is ignored, because etcd.enabled is false',
      'consul.address is ignored, because consul.enabled is false',
      'consul.dns is ignored, because consul.enabled is false',
      'eureka.peers is ignored, because eureka.enabled is false',
    ],
  });
  const enabled = parseSettings(settingsWith('true'), 'c.yml');
  expect(withoutDisabledProtocols(enabled)).toEqual(enabled);
  expect(() => parseSettings(settingsWith('off'), 'c.yml')).toThrow('zookeeper.enabled must be true or false');
});
