/** Tests nginx, which re-resolves an upstream name after its TTL if the name is in a variable. */
import { afterAll, afterEach, beforeAll, describe, test } from 'vitest';
import { freePort } from '../../../support/ports.js';
import { missingTool } from '../../../support/tool.js';
import { until } from '../../../support/until.js';
import { answers, DnsFixture } from './fixture.js';

const missing = missingTool('nginx', 'nginx');
if (missing !== undefined) console.warn(missing);

describe.skipIf(missing !== undefined)('nginx', () => {
  let stage: DnsFixture;
  let port: number;
  let entry: number;

  beforeAll(async () => {
    stage = await DnsFixture.start();
    port = await freePort();
    entry = await freePort();
    const location = (place: string, name: string): string =>
      `    location /${place} { set $host_${place} ${name}; proxy_pass http://$host_${place}:${port}; }\n`;
    const temporary = ['client_body', 'proxy', 'fastcgi', 'uwsgi', 'scgi'].map((of) => `  ${of}_temp_path ${of};\n`);
    const file = await stage.write(
      'nginx.conf',
      `daemon off;
master_process off;
pid nginx.pid;
error_log stderr warn;
events {}
http {
  access_log off;
${temporary.join('')}  resolver ${stage.dns.host}:${stage.dns.port} valid=1s ipv6=off;
  server {
    listen 127.0.0.1:${entry};
${location('web', 'web.prod.service.quorate')}${location('shop', 'web.eu.shop.2.quorate')}  }
}
`,
    );
    stage.programs.start('nginx', ['-p', stage.directory, '-e', 'stderr', '-c', file]);
  });
  afterEach((context) => stage.programs.report(context));
  afterAll(() => stage?.clear());

  const untilResponds = (place: string, expected: string): Promise<unknown> =>
    until(
      `/${place} responds with ${expected}`,
      async () => (await answers(`http://127.0.0.1:${entry}/${place}`)) === expected,
    );

  test('follows the instances of a name in a variable', async () => {
    const first = { namespace: 'prod', service: 'web', address: '127.0.0.21', port };
    const second = { ...first, address: '127.0.0.22' };
    await stage.serve(first);
    await untilResponds('web', 'web.prod at 127.0.0.21');
    await stage.serve(second);
    await untilResponds('web', 'web.prod at 127.0.0.21, web.prod at 127.0.0.22');
    await stage.setStatus(first, 'DOWN');
    await untilResponds('web', 'web.prod at 127.0.0.22');
  });

  test('distinguishes two services with the same DNS name', async () => {
    await stage.serve({ namespace: 'shop', service: 'web.eu', address: '127.0.0.23', port });
    await stage.serve({ namespace: 'eu.shop', service: 'web', address: '127.0.0.24', port });
    await untilResponds('shop', 'web.eu.shop at 127.0.0.24');
  });
});
