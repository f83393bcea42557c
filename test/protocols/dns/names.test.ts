import { describe, expect, test } from 'vitest';
import { nameOfAddress, parseName } from '../../../src/protocols/dns/names.js';

describe('a name', () => {
  test.each([
    ['compute.service.quorate', { kind: 'service', name: { labels: ['compute'] } }],
    ['Compute.PROD.Service.Quorate', { kind: 'service', name: { labels: ['compute', 'prod'] } }],
    ['db.v2.prod.service.quorate', { kind: 'service', name: { labels: ['db', 'v2', 'prod'] } }],
    ['_metrics._tcp.compute.service.quorate', { kind: 'port', port: 'metrics', name: { labels: ['compute'] } }],
    ['_dns._udp.compute.prod.service.quorate', { kind: 'port', port: 'dns', name: { labels: ['compute', 'prod'] } }],
    ['_tcp.compute.service.quorate', { kind: 'protocol', name: { labels: ['compute'] } }],
    ['web.a._b.prod.service.quorate', { kind: 'service', name: { labels: ['web', 'a', '_b', 'prod'] } }],
    [
      'web.eu.shop.2.quorate',
      {
        kind: 'service',
        name: { labels: ['web', 'eu', 'shop'], split: { namespaceLabels: 2, capitals: undefined } },
      },
    ],
    [
      '_http._tcp.web.prod.1-1-5.quorate',
      { kind: 'port', port: 'http', name: { labels: ['web', 'prod'], split: { namespaceLabels: 1, capitals: '1-5' } } },
    ],
    ['1.quorate', { kind: 'between' }],
    ['service.quorate', { kind: 'between' }],
    ['addr.quorate', { kind: 'between' }],
    ['quorate', { kind: 'zone' }],
    ['7f000001.addr.quorate', { kind: 'address', family: 4, text: '127.0.0.1' }],
    ['20010db8000000000000000000000001.addr.quorate', { kind: 'address', family: 6, text: '2001:db8::1' }],
  ])('%s is parsed', (name, meaning) => {
    expect(parseName(name)).toEqual(meaning);
  });

  test.each([
    'node.quorate',
    'web.prod.0.quorate',
    'web.prod.01.quorate',
    'web.prod.1-.quorate',
    'x.7f000001.addr.quorate',
    '7f00000g.addr.quorate',
    '7f0001.addr.quorate',
    '_tcp.service.quorate',
    '_metrics._sctp.compute.service.quorate',
    '_a._b._tcp.compute.service.quorate',
    '_metrics.compute.service.quorate',
  ])('%s does not exist', (name) => {
    expect(parseName(name)).toEqual({ kind: 'nothing' });
  });

  test.each(['.', '', 'example.com', 'quorate.example.com', 'xquorate'])('"%s" is outside the zone', (name) => {
    expect(parseName(name)).toEqual({ kind: 'foreign' });
  });
});

describe('the name of an address', () => {
  test.each([
    ['ipv4', '10.0.255.1', '10.0.255.1'],
    ['ipv6', '2001:db8::ff', '2001:db8::ff'],
    ['ipv6', '::', '::'],
    ['ipv6', '::1', '::1'],
    ['ipv6', '1::', '1::'],
    ['ipv6', '2001:DB8:1:2:3:4:5:6', '2001:db8:1:2:3:4:5:6'],
    ['ipv6', '::ffff:10.1.2.3', '::ffff:a01:203'],
  ] as const)('%s %s round-trips', (kind, text, shown) => {
    const name = nameOfAddress({ kind, text });
    expect(parseName(name ?? '')).toMatchObject({ kind: 'address', text: shown });
  });
});
