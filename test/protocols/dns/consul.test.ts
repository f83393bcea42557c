import { describe, expect, test } from 'vitest';
import type { Key, LeaseId, Revision } from '../../../src/base/ids.js';
import { ConsulDirectory } from '../../../src/protocols/dns/consul/directory.js';
import { addStored, ask, dataOf, unfiltered, zoneOf } from './zones.js';

function zoneWith(...instances: readonly object[]) {
  const directory = new ConsulDirectory('default');
  for (const [at, each] of instances.entries()) {
    const json = { namespace: 'default', service: 'web', id: `i${at}`, port: 80, health: 'PASSING', ...each };
    addStored(directory, {
      key: `k${at}` as Key,
      value: Buffer.from(JSON.stringify(json)),
      createRevision: 1 as Revision,
      modRevision: 1 as Revision,
      sub: 0,
      version: 1,
      lease: '' as LeaseId,
      deleted: false,
    });
  }
  const nodes = new Map([['n1', { name: 'n1', address: '10.0.0.1', meta: { zone: 'a' } }]]);
  return {
    ...zoneOf(),
    consul: { directory, datacenter: 'dc1', nodeOf: (name: string) => nodes.get(name), members: () => [] },
  };
}

const agent = (more: object = {}) => ({ agent: { node: 'n1', id: 'web', name: 'web', ...more } });
const known = zoneWith(
  { address: '10.0.0.1', ...agent({ tags: ['V1.2', 'blue'], weights: { passing: 5, warning: 2 } }) },
  { address: '10.0.0.5', port: 81, ...agent({ address: '10.0.0.5' }) },
  { address: '10.0.0.6', health: 'FAILING', ...agent({ address: '10.0.0.6' }) },
  { address: 'db.internal', service: 'db' },
  { address: '10.0.0.7', service: 'elsewhere', namespace: 'other' },
);

describe('names in the consul zone', () => {
  test.each([
    ['_web._tcp.service.admin.port.consul', ['SRV 1 81 n1.node.dc1.consul']],
    ['web.service.dc1.dc.admin.port.consul', ['SRV 1 81 n1.node.dc1.consul']],
    ['web.service.http.port.dc1.dc.consul', ['SRV 1 80 n1.node.dc1.consul']],
    ['web.service.other.port.consul', []],
    ['web.service.admin.port.dc2.dc.consul', []],
  ])('%s selects a named port', (name, records) => {
    const ports = [
      { name: 'http', port: 80, isDefault: true },
      { name: 'Admin', port: 81 },
    ];
    const zone = zoneWith({ address: '10.0.0.1', ...agent({ ports }) }, { address: '10.0.0.2' });
    expect(dataOf(ask(zone, name, 'SRV').answers)).toEqual(records);
  });

  test.each([
    ['web.service.consul', 'A', ['A 10.0.0.1', 'A 10.0.0.5']],
    ['WEB.Service.DC1.consul', 'A', ['A 10.0.0.1', 'A 10.0.0.5']],
    ['blue.web.service.consul', 'A', ['A 10.0.0.1']],
    ['v1.2.web.service.consul', 'A', ['A 10.0.0.1']],
    ['web.service.consul', 'SRV', ['SRV 1 81 0a000005.addr.dc1.consul', 'SRV 5 80 n1.node.dc1.consul']],
    ['_web._tcp.service.consul', 'SRV', ['SRV 1 81 0a000005.addr.dc1.consul', 'SRV 5 80 n1.node.dc1.consul']],
    ['_web._blue.consul', 'SRV', ['SRV 5 80 n1.node.dc1.consul']],
    ['db.service.consul', 'A', ['CNAME db.internal']],
    ['n1.node.consul', 'A', ['A 10.0.0.1']],
    ['n1.node.dc1.consul', 'TXT', ['TXT zone=a']],
    ['0a000005.addr.consul', 'A', ['A 10.0.0.5']],
    ['5.0.0.10.in-addr.arpa', 'PTR', ['PTR web.service.dc1.consul']],
  ])('%s %s', (name, type, expected) => {
    const answer = ask(known, name, type);
    expect(answer).toMatchObject({ rcode: 'NOERROR', flag_aa: true });
    expect(dataOf(answer.answers)).toEqual(expected);
    expect(answer.answers?.every((record) => 'ttl' in record && record.ttl === 0)).toBe(true);
  });

  test('without a healthy match return NXDOMAIN', () => {
    for (const name of [
      'nope.service.consul',
      'green.web.service.consul',
      'elsewhere.service.consul',
      'web.service.dc2.consul',
      'n9.node.consul',
      'x.query.consul',
    ])
      expect(ask(known, name, 'A')).toMatchObject({
        rcode: 'NXDOMAIN',
        authorities: [{ type: 'SOA', name: 'consul' }],
      });
  });

  test('without an address of the requested type return an empty answer', () => {
    expect(ask(known, 'web.service.consul', 'AAAA')).toMatchObject({ rcode: 'NOERROR', answers: [] });
  });

  test('include the addresses of SRV targets', () => {
    const { additionals } = ask(known, 'web.service.consul', 'SRV');
    expect(dataOf(additionals)).toEqual(['A 10.0.0.1', 'A 10.0.0.5']);
  });

  test('disappear with their instances', () => {
    const { directory } = zoneWith({ address: '10.0.0.1', ...agent() }).consul;
    directory.delete('k0' as Key);
    expect([directory.find('web', undefined, unfiltered), directory.servicesAt('10.0.0.1', unfiltered)]).toEqual([
      [],
      [],
    ]);
  });
});

describe('an address that is a name in the zone', () => {
  const at = (service: string, address: string) => ({ service, address, ...agent({ name: service, address }) });
  const aliased = zoneWith(
    at('db', '10.0.0.8'),
    at('db', 'fd00::8'),
    at('alias', 'DB.service.consul.'),
    at('chain', 'alias.service.dc1.consul'),
    at('on-node', 'n1.node.consul'),
    at('dangling', 'missing.service.consul'),
    at('self', 'self.service.consul'),
    at('ping', 'pong.service.consul'),
    at('pong', 'ping.service.consul'),
    ...[1, 2, 3, 4, 5].map((step) => at(`step${step}`, `step${step + 1}.service.consul`)),
  );

  test.each([
    ['alias', 'A', ['A 10.0.0.8', 'CNAME DB.service.consul']],
    ['alias', 'AAAA', ['AAAA fd00::8', 'CNAME DB.service.consul']],
    ['alias', 'CNAME', ['CNAME DB.service.consul']],
    ['chain', 'A', ['A 10.0.0.8', 'CNAME DB.service.consul', 'CNAME alias.service.dc1.consul']],
    ['on-node', 'ANY', ['A 10.0.0.1', 'CNAME n1.node.consul']],
    ['dangling', 'A', ['CNAME missing.service.consul']],
    ['self', 'A', ['A 10.0.0.1']],
    ['ping', 'A', ['CNAME ping.service.consul', 'CNAME pong.service.consul']],
    ['step1', 'A', [2, 3, 4, 5].map((step) => `CNAME step${step}.service.consul`)],
  ])('%s %s', (service, type, expected) => {
    const { rcode, answers } = ask(aliased, `${service}.service.consul`, type);
    expect([rcode, dataOf(answers)]).toEqual(['NOERROR', expected]);
  });

  test('has its CNAME before the records of the target', () => {
    expect(ask(aliased, 'on-node.service.consul', 'A').answers).toMatchObject([
      { type: 'CNAME', name: 'on-node.service.consul' },
      { type: 'A', name: 'n1.node.consul' },
    ]);
  });

  test('is resolved in the additional section of an SRV response', () => {
    const { answers, additionals } = ask(aliased, 'alias.service.consul', 'SRV');
    expect(dataOf(answers)).toEqual(['SRV 1 80 DB.service.consul']);
    expect(dataOf(additionals)).toEqual(['A 10.0.0.8', 'AAAA fd00::8']);
  });
});
