/** Tests BIND as a resolver in front of the members, configured with a delegation, a stub zone and a forward zone. */
import { afterAll, afterEach, beforeAll, describe, expect, test } from 'vitest';
import { freePort } from '../../../support/ports.js';
import { missingTool, runTool } from '../../../support/tool.js';
import { until } from '../../../support/until.js';
import { DnsFixture } from './fixture.js';

const missing = missingTool('named', 'bind9') ?? missingTool('dig', 'bind9-dnsutils');
if (missing !== undefined) console.warn(missing);

/** The number of instances in a large service whose answer must be complete. */
const many = 1_500;
/** Each configuration runs its own BIND instance. */
const modes = ['delegation', 'stub', 'forward'] as const;
type Mode = (typeof modes)[number];

describe.skipIf(missing !== undefined)('BIND', () => {
  let stage: DnsFixture;
  const entries = new Map<Mode, number>();

  beforeAll(async () => {
    stage = await DnsFixture.start();
    const { host, port } = stage.dns;
    const root = await stage.write(
      'root.zone',
      `$TTL 60
. SOA ns.test. admin.test. 1 60 60 60 1
. NS ns.test.
ns.test. A 127.0.0.1
quorate. NS n1.test.
n1.test. A ${host}
`,
    );
    const zones: Record<Mode, string> = {
      delegation: `zone "." { type primary; file "${root}"; };`,
      stub: `zone "quorate" { type stub; primaries port ${port} { ${host}; }; };`,
      forward: `zone "quorate" { type forward; forward only; forwarders { ${host} port ${port}; }; };`,
    };
    for (const mode of modes) {
      const entry = await freePort();
      entries.set(mode, entry);
      // A delegation has no port, so BIND queries all name servers on its configured port.
      const file = await stage.write(
        `${mode}.conf`,
        `options {
  directory "${stage.directory}";
  pid-file none;
  session-keyfile none;
  listen-on port ${entry} { 127.0.0.1; };
  listen-on-v6 { none; };
  port ${port};
  recursion yes;
  max-records-per-type 2000;
  dnssec-validation no;
  allow-query { 127.0.0.0/8; };
};
controls {};
${zones[mode]}
`,
      );
      stage.programs.start('named', ['-f', '-n', '1', '-c', file]);
    }
    const addresses = Array.from({ length: many }, (_, i) => `10.0.${i >> 8}.${i & 255}`);
    const common = { namespace: 'prod', service: 'many', port: 80 };
    while (addresses.length > 0)
      await Promise.all(addresses.splice(0, 100).map((address) => stage.register({ ...common, address })));
  });
  afterEach((context) => stage.programs.report(context));
  afterAll(() => stage?.clear());

  const dig = async (port: number | undefined, ...args: string[]): Promise<string[]> => {
    const { output } = await runTool('dig', ['@127.0.0.1', '-p', String(port), '+short', ...args]);
    return output.trim().split('\n').sort();
  };

  test('learns the name servers of the zone from a member', async () => {
    const found = ['7f000001.addr.quorate.'];
    expect(await dig(stage.dns.port, 'quorate', 'NS')).toEqual(found);
    for (const mode of modes)
      await until(
        `BIND with ${mode} returns the name servers`,
        async () => (await dig(entries.get(mode), 'quorate', 'NS'))[0] === found[0],
      );
  });

  test.each(modes)('resolves services by %s', async (mode) => {
    const entry = entries.get(mode);
    await stage.register({ namespace: 'prod', service: 'web', address: '10.1.0.1', port: 8_080 });
    const found = '0 100 8080 0a010001.addr.quorate.';
    const name = '_web._tcp.web.prod.service.quorate';
    await until('BIND returns the SRV record', async () => (await dig(entry, name, 'SRV'))[0] === found);
    expect(await dig(entry, 'web.prod.1.quorate')).toEqual(['10.1.0.1']);
    expect(await dig(entry, '0a010001.addr.quorate')).toEqual(['10.1.0.1']);
    for (const type of ['A', 'SRV'])
      expect(new Set(await dig(entry, 'many.prod.service.quorate', type)).size).toBe(many);
  });
});
