/** consul-template and Spring Cloud Consul read mounted documents, on a cluster with authentication enabled. */
import { readFile } from 'node:fs/promises';
import path from 'node:path';
import { afterEach, beforeEach, expect, test } from 'vitest';
import { freePort } from '../../../support/ports.js';
import { until } from '../../../support/until.js';
import { isMissing, ToolFixture, tool } from './fixture.js';

const name = 'prod/provider/greeting';
let fixture: ToolFixture;
let token: string;

beforeEach(async () => {
  fixture = await ToolFixture.start('mounts: [{ prefix: config, namespace: prod }]');
  await fixture.enableAuthentication();
  token = await fixture.tokenWith('provider', ['config read prod/*']);
  await fixture.client.config.put(name, 'hello');
});
afterEach(async (context) => {
  fixture.programs.report(context);
  await fixture.stop();
});

/** Takes a program through a canary, an abort, the loss of its member, and a publication that waits for it. */
async function followsReleases(greeting: () => Promise<string | undefined>): Promise<void> {
  const { config } = fixture.client;
  const shows = (text: string) => until(`it shows ${text}`, async () => (await greeting()) === text, 150_000, 200);
  await shows('hello');
  await until('its host is a consumer', async () => (await config.consumers(name)).current > 0);
  const release = await config.release(name, 'canary', { steps: [{ count: 1 }], manual: true });
  expect([release.chosen, release.of]).toEqual([1, 1]);
  await shows('canary');
  await config.releases.abort(release);
  await shows('hello');

  await fixture.loseLeader();
  await config.put(name, 'good evening');
  await shows('good evening');
  const { total, current, consumers } = await config.consumers(name, { waitMs: 60_000 });
  expect([current, consumers[0]?.name]).toEqual([total, 'localhost']);
}

test.skipIf(isMissing('consul-template'))('consul-template follows a mounted document', async () => {
  const file = await fixture.write('in', '{{ key "config/provider/greeting" }}');
  const out = path.join(fixture.directory, 'out');
  fixture.programs.start(tool('consul-template'), [
    ...['-consul-addr', fixture.address, '-consul-token', token],
    ...['-template', `${file}:${out}`, '-kill-signal', 'SIGTERM'],
  ]);
  await followsReleases(() => readFile(out, 'utf8').catch(() => undefined));
});

test.skipIf(isMissing('spring-cloud-consul'))(
  'Spring Cloud Consul follows a mounted document',
  { timeout: 360_000 },
  async () => {
    const [port, [consulHost, consulPort]] = [await freePort(), fixture.address.split(':')];
    const properties = Object.entries({
      'server.address': '127.0.0.1',
      'server.port': port,
      'spring.application.name': 'provider',
      'spring.profiles.active': 'dev',
      'spring.config.import': 'consul:',
      'spring.cloud.inetutils.ignored-interfaces': '.*',
      'spring.cloud.consul.host': consulHost,
      'spring.cloud.consul.port': consulPort,
      'spring.cloud.consul.config.acl-token': token,
      'spring.cloud.consul.config.profile-separator': '-',
      'spring.cloud.consul.config.watch.wait-time': 1,
      'spring.cloud.consul.discovery.register': false,
    });
    const file = await fixture.write('provider.properties', properties.map((each) => `${each.join('=')}\n`).join(''));
    fixture.programs.start(tool('spring-cloud-consul'), [`--spring.config.location=file:${file}`]);
    const greeting = () =>
      fetch(`http://127.0.0.1:${port}/greeting`).then(
        (response) => response.text(),
        () => undefined,
      );
    const shows = (text: string) => until(`it shows ${text}`, async () => (await greeting()) === text, 150_000, 200);
    await shows('hello');
    // The abort empties the prefix of the application's first override.
    const { config } = fixture.client;
    const override = 'prod/provider-dev/greeting';
    await until('its host is a consumer', async () => (await config.consumers(override)).total > 0);
    const release = await config.release(override, 'override', { steps: [{ count: 1 }], manual: true });
    await shows('override');
    await config.releases.abort(release);
    await followsReleases(greeting);
  },
);
