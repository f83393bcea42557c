import type { Packet } from 'dns-packet';
import { describe, expect, test } from 'vitest';
import type { InstanceIn } from '../../../src/wire/proto/gen/quorate.js';
import { ask, dataOf, removeService, zoneOf } from './zones.js';

const four = { address: '10.0.0.1' };
const six = { address: '2001:db8::1' };
const name = 'compute.service.quorate';

/** NODATA and NXDOMAIN differ in the rcode, and both include the SOA (RFC 2308 §2). */
const empty = { rcode: 'NOERROR', flag_aa: true, answers: [], authorities: [{ type: 'SOA', ttl: 2 }] };
const nothing = { ...empty, rcode: 'NXDOMAIN' };

describe('address records', () => {
  test('list each usable instance once', () => {
    const known = zoneOf(
      four,
      { ...four, port: 81 },
      six,
      { address: '10.0.0.2', health: 3 },
      { address: '10.0.0.3', status: 2 },
      { address: '10.0.0.4', status: 3 },
      { address: '10.0.0.5', status: 4 },
      { address: '10.0.0.6', health: 2 },
      { address: '10.0.0.7', health: 4 },
    );
    const answer = ask(known, name, 'A');
    expect(answer).toMatchObject({ rcode: 'NOERROR', flag_aa: true, flag_ra: false, flag_tc: false, id: 4_711 });
    expect(dataOf(answer.answers)).toEqual(['A 10.0.0.1', 'A 10.0.0.2']);
    expect(answer.answers).toMatchObject([{ ttl: 2 }, { ttl: 2 }]);
    expect(dataOf(ask(known, name, 'AAAA').answers)).toEqual(['AAAA 2001:db8::1']);
  });

  test('are shuffled', () => {
    const known = zoneOf(four, { address: '10.0.0.2' }, { address: '10.0.0.3' });
    const firsts = new Set<string>();
    for (let n = 0; n < 200; n++) {
      const [first] = ask(known, name, 'A').answers ?? [];
      if (first?.type === 'A') firsts.add(first.data);
    }
    expect([...firsts].sort()).toEqual(['10.0.0.1', '10.0.0.2', '10.0.0.3']);
  });

  test('of one IP family are not returned for the other', () => {
    expect(ask(zoneOf(four), name, 'AAAA')).toMatchObject(empty);
    expect(ask(zoneOf(six), name, 'A')).toMatchObject(empty);
  });

  test('become an uncached CNAME for a host name', () => {
    const { answers } = ask(zoneOf({ address: 'n1.internal' }), name, 'A');
    expect(answers).toMatchObject([{ type: 'CNAME', data: 'n1.internal', ttl: 0 }]);
  });

  test('omit invalid host names and link-local addresses', () => {
    expect(ask(zoneOf({ address: 'a..b' }, { address: 'fe80::1%eth0' }), name, 'A')).toMatchObject(empty);
    expect(ask(zoneOf({ address: 'a..b' }, { address: 'fe80::1%eth0' }), name, 'SRV')).toMatchObject(empty);
  });

  test('are returned for an ANY query', () => {
    expect(dataOf(ask(zoneOf(four, six), name, 'ANY').answers)).toEqual(['A 10.0.0.1']);
    expect(dataOf(ask(zoneOf(six), name, 'ANY').answers)).toEqual(['AAAA 2001:db8::1']);
  });
});

describe('SRV', () => {
  test('has the port and weight, with the target addresses as additional records', () => {
    const known = zoneOf({ ...four, weight: 7 }, { ...six, port: 81 }, { address: 'n1.internal', port: 82 });
    const { answers, additionals } = ask(known, name, 'SRV');
    expect(dataOf(answers)).toEqual([
      'SRV 100 81 20010db8000000000000000000000001.addr.quorate',
      'SRV 100 82 n1.internal',
      'SRV 7 80 0a000001.addr.quorate',
    ]);
    expect(additionals).toHaveLength(2);
    expect(additionals).toEqual(
      expect.arrayContaining([
        expect.objectContaining({ name: '0a000001.addr.quorate', type: 'A', data: '10.0.0.1' }),
        expect.objectContaining({
          name: '20010db8000000000000000000000001.addr.quorate',
          type: 'AAAA',
          data: '2001:db8::1',
        }),
      ]),
    );
    expect(dataOf(ask(known, '0a000001.addr.quorate', 'A').answers)).toEqual(['A 10.0.0.1']);
    expect(ask(known, '0a000001.addr.quorate', 'AAAA')).toMatchObject(empty);
  });

  test('lists each address and port once, even if instances share it (RFC 2181 §5)', () => {
    const { answers, additionals } = ask(zoneOf(four, four, { ...four, port: 81 }), name, 'SRV');
    expect(dataOf(answers)).toEqual(['SRV 100 80 0a000001.addr.quorate', 'SRV 100 81 0a000001.addr.quorate']);
    expect(additionals).toHaveLength(1);
  });

  test('omits unusable instances and those without a port', () => {
    const known = zoneOf({ ...four, port: 0 }, { address: '10.0.0.2', status: 2 });
    expect(ask(known, name, 'SRV')).toMatchObject(empty);
  });

  test('is available for named ports', () => {
    const known = zoneOf({ ...four, ports: { metrics: 9_100 } }, { address: '10.0.0.2' });
    for (const type of ['SRV', 'ANY'])
      expect(dataOf(ask(known, `_metrics._tcp.${name}`, type).answers)).toEqual(['SRV 100 9100 0a000001.addr.quorate']);
    expect(ask(known, `_metrics._tcp.${name}`, 'A')).toMatchObject(empty);
    expect(ask(known, `_tcp.${name}`, 'SRV')).toMatchObject(empty);
    expect(ask(known, `_constructor._tcp.${name}`, 'SRV')).toMatchObject(nothing);
  });
});

describe('SRV by the name of the service (RFC 2782)', () => {
  const srvPorts = (ports: InstanceIn, ask_ = `_compute._tcp.${name}`): string[] =>
    dataOf(ask(zoneOf({ ...four, ...ports }), ask_, 'SRV').answers).map((text) => text.split(' ')[2] ?? '');

  test.each([
    ['its only port', { port: 80 }, ['80']],
    ['the port of that name, if there is one', { port: 80, ports: { compute: 81 } }, ['81']],
    ['the main one of several', { port: 80, ports: { metrics: 9_100 } }, ['80']],
    ['its only port, whatever its name', { port: 0, ports: { grpc: 50_051 } }, ['50051']],
    ['no port if several are equally likely', { port: 0, ports: { grpc: 50_051, metrics: 9_100 } }, []],
  ])('returns %s', (_, ports, expected) => {
    expect(srvPorts(ports)).toEqual(expected);
    expect(srvPorts(ports, `_COMPUTE._Tcp.Compute.Default.service.quorate`)).toEqual(expected);
    expect(srvPorts(ports, `_compute._udp.compute.default.1.quorate`)).toEqual(expected);
  });

  test('exists only for that name, and is empty for other record types', () => {
    const known = zoneOf(four, { ...four, service: 'db.main', port: 5_432 });
    expect(ask(known, `_http._tcp.${name}`, 'SRV')).toMatchObject(nothing);
    expect(ask(known, `_compute._tcp.${name}`, 'A')).toMatchObject(empty);
    expect(ask(known, `_x._tcp.x.service.quorate`, 'SRV')).toMatchObject(nothing);
    expect(dataOf(ask(known, '_db._tcp.db.main.default.service.quorate', 'SRV').answers)).toHaveLength(1);
  });

  test('picks the same port without the _service._tcp prefix', () => {
    expect(srvPorts({ port: 0, ports: { grpc: 50_051 } }, name)).toEqual(['50051']);
    expect(srvPorts({ port: 0, ports: { grpc: 50_051, metrics: 9_100 } }, name)).toEqual([]);
  });
});

describe('negative responses', () => {
  const known = zoneOf(
    { ...four, status: 3 },
    { namespace: 'prod', service: 'a.b', address: '10.0.0.9' },
    { namespace: 'Prod', service: 'Web', address: '10.0.0.8' },
  );

  test('a service without usable instances gets an empty answer', () => {
    for (const type of ['A', 'AAAA', 'SRV', 'ANY', 'TXT', 'MX', 'UNKNOWN_65'])
      expect(ask(known, name, type), type).toMatchObject(empty);
  });

  test('an unknown service gets NXDOMAIN', () => {
    for (const missing of [`x${name}`, 'compute.prod.service.quorate', 'x.a.b.prod.service.quorate', 'x.quorate'])
      for (const type of ['A', 'SRV', 'ANY', 'TXT']) expect(ask(known, missing, type), missing).toMatchObject(nothing);
  });

  test('empty non-terminals get an empty answer (RFC 8020)', () => {
    for (const between of [
      'quorate',
      'service.quorate',
      'addr.quorate',
      'prod.service.quorate',
      'b.prod.service.quorate',
    ])
      expect(ask(known, between, 'A'), between).toMatchObject(empty);
  });

  test('a service gets NXDOMAIN once its last instance is gone', () => {
    removeService(known, 'prod', 'a.b');
    expect(ask(known, 'a.b.prod.service.quorate', 'A')).toMatchObject(nothing);
    expect(ask(known, 'b.prod.service.quorate', 'A')).toMatchObject(nothing);
    expect(ask(known, 'prod.service.quorate', 'A')).toMatchObject(empty);
  });

  test('lookups are case-insensitive, and the response keeps the case of the question', () => {
    const { answers, questions } = ask(known, 'wEb.PROD.service.QuoRate', 'A');
    expect(answers).toMatchObject([{ name: 'wEb.PROD.service.QuoRate', data: '10.0.0.8' }]);
    expect(questions).toMatchObject([{ name: 'wEb.PROD.service.QuoRate' }]);
  });
});

describe('the zone', () => {
  const soa = { type: 'SOA', name: 'quorate', data: { mname: '0a000101.addr.quorate', serial: 7, minimum: 2 } };

  test('has an SOA record', () => {
    expect(ask(zoneOf(), 'quorate', 'SOA')).toMatchObject({ rcode: 'NOERROR', answers: [soa] });
    expect(ask(zoneOf(), 'quorate', 'A')).toMatchObject({ ...empty, authorities: [soa] });
  });

  test('lists its name servers with glue records', () => {
    const answer = ask(zoneOf(), 'quorate', 'NS');
    expect(answer).toMatchObject({ rcode: 'NOERROR', flag_aa: true, authorities: [] });
    expect(dataOf(answer.answers)).toEqual(['NS 0a000101.addr.quorate', 'NS n2.internal']);
    expect(answer.additionals).toMatchObject([{ type: 'A', name: '0a000101.addr.quorate', data: '10.0.1.1' }]);
    expect(ask(zoneOf(), 'service.quorate', 'NS')).toMatchObject({ ...empty, authorities: [soa] });
    expect(ask(zoneOf(), 'quorate', 'ANY').answers).toHaveLength(3);
  });
});

test('refuses other zones, other classes and zone transfers', () => {
  const refused = { rcode: 'REFUSED', flag_aa: false, answers: [], authorities: [] };
  expect(ask(zoneOf(four), 'example.com', 'A')).toMatchObject(refused);
  expect(ask(zoneOf(four), 'quorate', 'AXFR')).toMatchObject(refused);
  const chaos: Packet = { questions: [{ name: 'version.quorate', type: 'TXT', class: 'CH' }] };
  expect(ask(zoneOf(four), 'quorate', 'TXT', 'udp', chaos)).toMatchObject(refused);
});

test('a member that has not caught up returns SERVFAIL', () => {
  expect(ask({ ...zoneOf(four), directory: undefined }, name, 'A')).toMatchObject({ rcode: 'SERVFAIL' });
});
