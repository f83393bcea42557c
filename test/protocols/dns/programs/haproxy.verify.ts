/** Tests HAProxy's DNS service discovery. */
import { afterAll, afterEach, beforeAll, describe, expect, test } from 'vitest';
import { freePort } from '../../../support/ports.js';
import { missingTool } from '../../../support/tool.js';
import { until } from '../../../support/until.js';
import { answers, DnsFixture } from './fixture.js';

const missing = missingTool('haproxy', 'haproxy');
if (missing !== undefined) console.warn(missing);

/** The DNS name that each backend resolves. */
const templates = {
  srv: '_http._tcp.web.prod.service.quorate',
  service: '_web._tcp.web.prod.service.quorate',
  plain: 'web.prod.service.quorate:PORT',
  shop: '_web._tcp.web.eu.shop.1.quorate',
  euShop: '_web._tcp.web.eu.shop.2.quorate',
  many: '_many._tcp.many.prod.service.quorate',
};
type Backend = keyof typeof templates;

describe.skipIf(missing !== undefined)('HAProxy', () => {
  let stage: DnsFixture;
  let port: number;
  const entries = new Map<string, number>();
  const from = (backend: Backend): string => `http://127.0.0.1:${entries.get(backend)}/`;

  beforeAll(async () => {
    stage = await DnsFixture.start();
    port = await freePort();
    const lines = Object.entries(templates).map(([name, template]) => {
      const server = template.replace('PORT', String(port));
      return [name, `  server-template s 70 ${server} resolvers members resolve-prefer ipv4 init-addr none`] as const;
    });
    for (const [name] of lines) entries.set(name, await freePort());
    const sections = lines.map(
      ([name, line]) => `listen ${name}\n  bind 127.0.0.1:${entries.get(name)}\n  balance roundrobin\n${line}\n`,
    );
    const file = await stage.write(
      'haproxy.cfg',
      `defaults
  mode http
  timeout connect 2s
  timeout client 10s
  timeout server 10s
resolvers members
  nameserver n1 tcp@${stage.dns.host}:${stage.dns.port}
  accepted_payload_size 65535
  hold valid 1s
  hold obsolete 0s
  timeout resolve 1s
  timeout retry 1s
${sections.join('')}`,
    );
    stage.programs.start('haproxy', ['-db', '-f', file]);
  });
  afterEach((context) => stage.programs.report(context));
  afterAll(() => stage?.clear());

  const untilResponds = (backend: Backend, expected: string): Promise<unknown> =>
    until(`${backend} responds with ${expected}`, async () => (await answers(from(backend))) === expected);

  test('finds instances by named-port SRV, service SRV and A records', async () => {
    const first = { namespace: 'prod', service: 'web', address: '127.0.0.11', port, ports: { http: port } };
    const second = { ...first, address: '127.0.0.12' };
    await stage.serve(first);
    await stage.serve(second);
    for (const backend of ['srv', 'service', 'plain'] as const)
      await untilResponds(backend, 'web.prod at 127.0.0.11, web.prod at 127.0.0.12');
    await stage.setStatus(first, 'DRAINING');
    for (const backend of ['srv', 'service', 'plain'] as const) await untilResponds(backend, 'web.prod at 127.0.0.12');
  });

  test('distinguishes two services with the same DNS name', async () => {
    await stage.serve({ namespace: 'shop', service: 'web.eu', address: '127.0.0.13', port });
    await stage.serve({ namespace: 'eu.shop', service: 'web', address: '127.0.0.14', port });
    await untilResponds('shop', 'web.eu.shop at 127.0.0.13');
    await untilResponds('euShop', 'web.eu.shop at 127.0.0.14');
  });

  test('finds more instances over TCP than fit in a datagram', async () => {
    const all = Array.from({ length: 60 }, (_, i) => `127.0.1.${100 + i}`);
    for (const address of all) await stage.serve({ namespace: 'prod', service: 'many', address, port });
    await until(
      'all instances get requests',
      async () => (await answers(from('many'), 120))?.split(', ').length === all.length,
    );
    expect(await answers(from('many'), 1)).toContain('many.prod at 127.0.1.');
  });
});
