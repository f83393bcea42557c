/** Whatever is registered, a response is a well-formed DNS message. */
import { decode } from 'dns-packet';
import fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import type { Key, LeaseId, Revision } from '../../../src/base/ids.js';
import { MessageWriter, type Resource } from '../../../src/foreign/dns/writer.js';
import { ConsulDirectory } from '../../../src/protocols/dns/consul/directory.js';
import { respondTo } from '../../../src/protocols/dns/message.js';
import type { ZoneContext } from '../../../src/protocols/dns/reply.js';
import { addStored, ask, dataOf, queryFor, zoneOf } from './zones.js';

interface Registered {
  readonly node?: string;
  readonly name?: string;
  readonly address?: string;
  readonly port?: number;
  readonly weight?: number;
  readonly meta?: Record<string, string>;
}

/** Builds both zones with a single instance. */
function zoneWith(registered: Registered): ZoneContext {
  const { node = 'n1', name = 'web', address = '10.0.0.1', port = 80, weight = 1, meta = {} } = registered;
  const agent = { node, id: 'web', name, weights: { passing: weight, warning: 1 } };
  const stored = { namespace: 'default', service: 'web', id: 'web', address, port, health: 'PASSING', agent };
  const directory = new ConsulDirectory('default');
  addStored(directory, {
    key: 'k' as Key,
    value: Buffer.from(JSON.stringify(stored)),
    createRevision: 1 as Revision,
    modRevision: 1 as Revision,
    sub: 0,
    version: 1,
    lease: '' as LeaseId,
    deleted: false,
  });
  const nodeOf = (asked: string) => (asked === node ? { name: node, address, meta } : undefined);
  const consul = { directory, members: () => [], datacenter: 'dc1', nodeOf };
  return { ...zoneOf({ service: 'web', address, port, weight }), consul };
}

const label63 = 'a'.repeat(63);
const invalidNames = [
  'db.example.com.',
  'a'.repeat(70),
  '.db',
  'db..example',
  Array(4).fill(label63).join('.'),
  'x'.repeat(2_000),
  'two words',
  'nœud',
];

describe('an SRV record in the consul zone', () => {
  test.each(invalidNames)('names the address instead of a node called %s', (node) => {
    const known = zoneWith({ node });
    const { answers, additionals } = ask(known, 'web.service.consul', 'SRV');
    expect(dataOf(answers)).toEqual(['SRV 1 80 0a000001.addr.dc1.consul']);
    expect(additionals).toMatchObject([{ name: '0a000001.addr.dc1.consul', data: '10.0.0.1' }]);
    expect(dataOf(ask(known, '0a000001.addr.dc1.consul', 'A').answers)).toEqual(['A 10.0.0.1']);
  });

  test.each(['db.example.com', 'DB-1', label63])('names a node called %s, and that name resolves', (node) => {
    const known = zoneWith({ node });
    expect(dataOf(ask(known, 'web.service.consul', 'SRV').answers)).toEqual([`SRV 1 80 ${node}.node.dc1.consul`]);
    expect(dataOf(ask(known, `${node}.node.dc1.consul`, 'A').answers)).toEqual(['A 10.0.0.1']);
  });
});

test.each(invalidNames)('a reverse lookup omits a service called %s', (name) => {
  expect(ask(zoneWith({ name }), '1.0.0.10.in-addr.arpa', 'PTR')).toMatchObject({ rcode: 'NOERROR', answers: [] });
});

test('a long TXT record is split into strings of 255 bytes', () => {
  const [record] = ask(zoneWith({ meta: { k: 'v'.repeat(512) } }), 'n1.node.consul', 'TXT', 'tcp').answers ?? [];
  expect(record).toMatchObject({ data: [{ length: 255 }, { length: 255 }, { length: 4 }] });
});

test('a weight out of range is clamped, and a port out of range has no SRV record', () => {
  const heavy = ask(zoneWith({ weight: 70_000 }), 'web.service.quorate', 'SRV');
  expect(dataOf(heavy.answers)).toEqual(['SRV 65535 80 0a000001.addr.quorate']);
  expect(ask(zoneWith({ port: 70_000 }), 'web.service.quorate', 'SRV').answers).toEqual([]);
});

describe.each(['web.service.quorate', 'web.service.consul'])('%s', (name) => {
  test.each([
    ['db.example.com.', ['CNAME db.example.com']],
    ['bücher.example', ['CNAME xn--bcher-kva.example']],
    ['db..example', []],
    ['a'.repeat(70), []],
    ['/var/run/db.sock', []],
  ])('with the address %s', (address, expected) => {
    expect(dataOf(ask(zoneWith({ address }), name, 'A').answers)).toEqual(expected);
  });
});

test.each(['', ...invalidNames])('the writer rejects the name "%s" in every position', (name) => {
  const owner = { name: 'web.consul', ttl: 0 };
  const records: Resource[] = [
    { type: 'A', name, ttl: 0, data: '10.0.0.1' },
    { ...owner, type: 'CNAME', data: name },
    { ...owner, type: 'SRV', data: { weight: 1, port: 80, target: name } },
    { ...owner, type: 'SOA', data: { mname: name, rname: 'a', serial: 1, seconds: [1, 1, 1, 1] } },
  ];
  for (const record of records) {
    const writer = new MessageWriter({ id: 1, question: undefined, edns: undefined }, 512);
    expect(() => writer.write([record])).toThrow('valid host name');
  }
});

test('every response parses to its last byte, for any names, addresses and numbers', () => {
  const part = fc.oneof(fc.constantFrom('', 'a', label63, `${label63}a`), fc.string({ unit: 'binary' }));
  const text = fc.array(part, { minLength: 1, maxLength: 5 }).map((parts) => parts.join('.'));
  const number = fc.oneof(fc.nat(70_000), fc.nat());
  const instances = fc.record({
    node: fc.oneof(fc.constant('n1'), text),
    name: fc.oneof(fc.constant('web'), text),
    address: fc.oneof(fc.constant('10.0.0.1'), fc.ipV4Extended(), fc.ipV6(), text),
    port: number,
    weight: number,
    meta: fc.dictionary(text, text),
  });
  const names = ['web.service.quorate', 'web.service.consul', 'n1.node.consul', '1.0.0.10.in-addr.arpa'];
  const queries = names.flatMap((name) => ['A', 'AAAA', 'SRV', 'TXT', 'ANY'].map((type) => queryFor(name, type)));
  const property = fc.property(instances, fc.constantFrom('udp', 'tcp'), (instance, way) => {
    const known = zoneWith(instance);
    for (const query of queries) {
      const response = respondTo(query, way, known) ?? Buffer.alloc(0);
      decode(response);
      expect(decode.bytes).toBe(response.length);
    }
  });
  fc.assert(property, { numRuns: 300 });
});
