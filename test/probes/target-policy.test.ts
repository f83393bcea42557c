import { isIP } from 'node:net';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { hostLookup } from '../../src/base/system/host-lookup.js';
import { Dialer, targetDenied } from '../../src/probes/dialer.js';
import { redirected, requestOfUrl } from '../../src/probes/http-request.js';
import { TargetPolicy, type TargetRules } from '../../src/probes/target-policy.js';
import { isThisHost } from '../../src/probes/this-host.js';

it.each<[TargetRules, string, string | undefined]>([
  [{}, '127.0.0.1', undefined],
  [{ allow: [] }, '127.0.0.1', 'allow'],
  [{ allow: ['127.0.0.0/8'], deny: ['127.0.0.0/31'] }, '127.0.0.1', 'deny'],
  [{ allow: ['127.0.0.0/8'], deny: ['127.0.0.0/31'] }, '127.0.0.2', undefined],
  [{ allow: ['::/0'] }, '127.0.0.1', 'allow'],
  [{ allow: ['0.0.0.0/0'] }, '::1', 'allow'],
  [{ deny: ['127.0.0.0/8'] }, '::ffff:7f00:1', 'deny'],
  [{ deny: ['::ffff:127.0.0.0/104'] }, '127.0.0.9', 'deny'],
  [{ deny: ['::1'] }, '::1%lo', 'deny'],
  [{ ports: [[80, 80]] }, '127.0.0.1', undefined],
  [{ ports: [[81, 90]] }, '127.0.0.1', 'ports'],
])('with %j, port 80 of %s violates %s', (rules, address, setting) => {
  expect(new TargetPolicy(rules).denial(address, 80)?.split('checks.')[1]).toBe(setting);
});

// These tests only ask the policy. They must never connect, not even if the policy is wrong.
describe('the addresses at which clouds serve credentials', () => {
  const addresses = [
    ...['169.254.169.254', '169.254.0.1', '0xa9fea9fe', '2852039166', '169.254.43518', '169.254.169.254.'],
    ...['::ffff:169.254.169.254', '::FFFF:A9FE:A9FE', '64:ff9b::a9fe:a9fe', '::169.254.169.254'],
    ...['fe80::1', 'FEBF::1%eth0', 'fd00:ec2::254', 'fd00:0ec2:0:0:0:0:0:0254', 'fd00:ec2::23'],
  ];
  const denied = (rules: TargetRules, among = addresses) =>
    among.filter((address) => new TargetPolicy(rules).denial(address, 80) !== undefined);

  it.each<TargetRules>([{}, { deny: ['10.0.0.1'] }, { allow: ['0.0.0.0/0', '::/0', '169.0.0.0/8', 'fc00::/7'] }])(
    'are denied with %j',
    (rules) => {
      expect(denied(rules)).toEqual(addresses);
      expect(denied(rules, ['169.253.255.255', '169.255.0.0', 'fec0::1', 'fd00:ec2::255', '::1'])).toEqual([]);
    },
  );

  it('are allowed where `allow` names them, unless `deny` does too', () => {
    const allow = ['0.0.0.0/0', '169.254.1.0/24', '::ffff:169.254.2.2', 'fe80::/10', 'fd00:ec2::254'];
    const among = ['169.254.1.1', '169.254.1.2', '169.254.2.2', '169.254.169.254', 'fe80::1%eth0', 'fd00:ec2::254'];
    expect(denied({ allow, deny: ['169.254.1.2'] }, among)).toEqual(['169.254.1.2', '169.254.169.254']);
  });

  it('are explained with a setting that allows only that one in addition', () => {
    const [, list = ''] = /checks\.allow.*(\[.*\])/.exec(new TargetPolicy({}).denial('169.254.1.1', 80) ?? '') ?? [];
    const among = ['169.254.1.1', '169.254.1.2', '10.0.0.1', '2001:db8::1'];
    expect(denied({ allow: JSON.parse(list) }, among)).toEqual(['169.254.1.2']);
  });

  it('are not passed to a proxy, which still resolves names', () => {
    const policy = new TargetPolicy({});
    expect(addresses.filter((host) => policy.allowsUnresolved({ host, port: 80 }))).toEqual([]);
    expect([policy.allowsUnresolved({ host: 'a.invalid', port: 80 }), policy.restrictsAddresses]).toEqual([
      true,
      false,
    ]);
  });

  it('are allowed for agents and proxies', () => {
    expect(addresses.flatMap((address) => TargetPolicy.unrestricted.denial(address, 80) ?? [])).toEqual([]);
  });

  it('are dropped from the addresses of a name, and of a redirect', async () => {
    const found = { 'a.invalid': ['169.254.169.254', 'fe80::1'], 'b.invalid': ['169.254.169.254', '127.0.0.1'] };
    const lookup = vi.spyOn(hostLookup, 'lookupFor').mockReturnValue((host, _options, done) => {
      const records = found[host as keyof typeof found].map((address) => ({ address, family: isIP(address) }));
      process.nextTick(done, null, records);
    });
    onTestFinished(() => lookup.mockRestore());
    const dialer = new Dialer({}, new TargetPolicy({}));
    const resolved = (location: string) => {
      const target = redirected(requestOfUrl(new URL('http://127.0.0.1/')), 302, location, '127.0.0.1');
      return new Promise((resolve) => dialer.resolve(target, resolve));
    };
    for (const host of ['a.invalid', '[::ffff:169.254.169.254]', '0251.0376.0251.0376'])
      expect(await resolved(`http://${host}/`)).toMatchObject({ code: targetDenied });
    expect(await resolved('http://b.invalid/')).toEqual(['127.0.0.1']);
  });
});

it.each(['localhost.example', 'mylocalhost', '127.example', '1', '128.1', '::2', '3com', ''])(
  '%j is not this host',
  (host) => expect(isThisHost(host)).toBe(false),
);
