import type { Answer, Packet } from 'dns-packet';
import { describe, expect, test } from 'vitest';
import { seededRandom } from '../../../src/base/random.js';
import { respondTo } from '../../../src/protocols/dns/message.js';
import { ask, dataOf, queryFor, read, zoneOf } from './zones.js';

const name = 'compute.service.quorate';
const hundred = zoneOf(...Array.from({ length: 100 }, (_, i) => ({ address: `10.0.0.${i}` })));
const thousands = zoneOf(...Array.from({ length: 5_000 }, (_, i) => ({ address: `10.0.${i >> 8}.${i & 255}` })));

function edns(udpPayloadSize: number, ednsVersion = 0, flags = 0): Packet {
  const options: Answer = {
    type: 'OPT',
    name: '.',
    udpPayloadSize,
    ednsVersion,
    extendedRcode: 0,
    flags,
    flag_do: false,
    options: [],
  };
  return { additionals: [options] };
}

describe('a long answer', () => {
  test.each([
    ['without EDNS', {}, 512],
    ['with EDNS', edns(1_000), 1_000],
    ['with an EDNS size above the safe maximum', edns(4_096), 1_232],
    ['with an EDNS size below the minimum', edns(100), 512],
  ])('over UDP %s is truncated and sets TC', (_, more, most) => {
    for (const type of ['A', 'SRV']) {
      const answer = ask(hundred, name, type, 'udp', more);
      expect(answer.flag_tc).toBe(true);
      expect(answer.bytes).toBeLessThanOrEqual(most);
      expect(answer.bytes).toBeGreaterThan(most - 80);
    }
  });

  test('over TCP is complete', () => {
    const answer = ask(hundred, name, 'A', 'tcp');
    expect(answer).toMatchObject({ flag_tc: false });
    expect(answer.answers).toHaveLength(100);
  });

  test('over TCP is complete for 1,500 instances, including SRV records', () => {
    const many = zoneOf(...Array.from({ length: 1_500 }, (_, i) => ({ address: `10.0.${i >> 8}.${i & 255}` })));
    for (const type of ['A', 'SRV']) {
      const answer = ask(many, name, type, 'tcp');
      expect(answer).toMatchObject({ flag_tc: false });
      expect(new Set(dataOf(answer.answers)).size).toBe(1_500);
    }
  });

  test('that exceeds the TCP limit is truncated and sets TC', () => {
    const answer = ask(thousands, name, 'A', 'tcp');
    expect(answer.flag_tc).toBe(true);
    expect(answer.bytes).toBeLessThanOrEqual(65_535);
    expect(answer.bytes).toBeGreaterThan(65_000);
    expect(new Set(answer.answers?.map((record) => 'data' in record && record.data)).size).toBe(answer.answers?.length);
  });

  test('sets TC even if the omitted SRV records might be duplicates', () => {
    const same = zoneOf(...Array.from({ length: 5_000 }, () => ({ address: '10.0.0.1' })));
    expect(ask(same, name, 'SRV', 'tcp')).toMatchObject({ flag_tc: true });
    expect(ask(same, name, 'A', 'tcp')).toMatchObject({ flag_tc: false });
  });

  test('drops additional addresses before it drops SRV targets', () => {
    const few = zoneOf(...Array.from({ length: 10 }, (_, i) => ({ address: `10.0.0.${i}` })));
    const answer = ask(few, name, 'SRV');
    expect(answer).toMatchObject({ flag_tc: false });
    expect(answer.answers).toHaveLength(10);
    expect(answer.additionals?.length).toBeLessThan(10);
  });
});

describe('EDNS (RFC 6891)', () => {
  test('is used in the response only if the query uses it', () => {
    const [options, ...more] = ask(hundred, name, 'TXT', 'udp', edns(1_232)).additionals ?? [];
    expect(options).toMatchObject({ type: 'OPT', udpPayloadSize: 1_232, ednsVersion: 0, extendedRcode: 0 });
    expect(more).toEqual([]);
    expect(ask(hundred, name, 'TXT').additionals).toEqual([]);
  });

  test('with an unknown version gets BADVERS', () => {
    const answer = ask(hundred, name, 'A', 'udp', edns(1_232, 1));
    expect(answer).toMatchObject({ rcode: 'NOERROR', answers: [], additionals: [{ type: 'OPT', extendedRcode: 1 }] });
  });

  test('echoes the DNSSEC OK flag (RFC 3225) and no other flag', () => {
    for (const [flags, given] of [
      [0xffff, 0x8000],
      [0x7fff, 0],
    ] as const)
      for (const version of [0, 1])
        expect(ask(hundred, name, 'A', 'tcp', edns(1_232, version, flags)).additionals?.at(-1)).toMatchObject({
          type: 'OPT',
          flags: given,
          ednsVersion: 0,
        });
  });

  test('must be complete and owned by the root name', () => {
    const query = queryFor(name, 'A', edns(1_232));
    const lengthAt = query.length - 2;
    // A 4-byte option, first complete and then truncated.
    for (const [length, bytes, rcode] of [
      [8, 8, 'NOERROR'],
      [8, 7, 'FORMERR'],
      [7, 7, 'FORMERR'],
    ] as const) {
      const option = Buffer.from([0, 10, 0, 4, 1, 2, 3, 4]).subarray(0, bytes);
      const asked = Buffer.concat([query, option]);
      asked.writeUInt16BE(length, lengthAt);
      expect(read(respondTo(asked, 'udp', hundred)), `${length} ${bytes}`).toMatchObject({ rcode });
    }
    const named = Buffer.concat([query.subarray(0, -11), Buffer.from([1, 0x61]), query.subarray(-11)]);
    expect(read(respondTo(named, 'udp', hundred))).toMatchObject({ rcode: 'FORMERR' });
  });

  test('may appear only once', () => {
    const twice = { additionals: [...(edns(512).additionals ?? []), ...(edns(512).additionals ?? [])] };
    expect(ask(hundred, name, 'A', 'udp', twice)).toMatchObject({ rcode: 'FORMERR' });
  });
});

describe('a malformed query', () => {
  const known = zoneOf({ address: '10.0.0.1' });
  const question = { name, type: 'A' } as const;

  test('is ignored if it is a response or shorter than a header', () => {
    const query = queryFor(name, 'A');
    query[2] = 0x80;
    expect(respondTo(query, 'udp', known)).toBeUndefined();
    expect(respondTo(Buffer.alloc(11), 'udp', known)).toBeUndefined();
  });

  test('gets FORMERR with zero, two or a truncated question', () => {
    expect(ask(known, name, 'A', 'udp', { questions: [] })).toMatchObject({ rcode: 'FORMERR', id: 4_711 });
    expect(ask(known, name, 'A', 'udp', { questions: [question, question] })).toMatchObject({ rcode: 'FORMERR' });
    const half = queryFor(name, 'A').subarray(0, 20);
    expect(read(respondTo(half, 'udp', known))).toMatchObject({ rcode: 'FORMERR', id: 4_711, questions: [] });
  });

  test('gets FORMERR with too many records, which are not parsed', () => {
    const { name: owner } = question;
    const records = Array.from({ length: 5 }, () => ({ type: 'A', name: owner, data: '10.0.0.1' }) as const);
    for (const section of ['answers', 'authorities', 'additionals'])
      expect(ask(known, name, 'A', 'udp', { [section]: records })).toMatchObject({ rcode: 'FORMERR', id: 4_711 });
    expect(ask(known, name, 'A', 'udp', { additionals: records.slice(1) })).toMatchObject({ rcode: 'NOERROR' });
  });

  test('made of chained compression pointers is rejected after a few reads', () => {
    let reads = 0;
    const query = new Proxy(pointers(), {
      get(bytes, key) {
        reads++;
        const value: unknown = Reflect.get(bytes, key);
        return typeof value === 'function' ? value.bind(bytes) : value;
      },
    });
    expect(read(respondTo(query, 'tcp', known))).toMatchObject({ rcode: 'FORMERR' });
    // The query has about 4,000 records and 8,000 pointers.
    expect(reads).toBeLessThan(100);
  });

  test('gets NOTIMP for an opcode other than QUERY', () => {
    const update = queryFor(name, 'A');
    update.writeUInt16BE(5 << 11, 2);
    expect(read(respondTo(update, 'udp', known))).toMatchObject({ rcode: 'NOTIMP', opcode: 'UPDATE' });
  });

  test('with arbitrary bytes in its name gets NXDOMAIN and an exact echo of the question', () => {
    const query = queryFor(name, 'A');
    for (const byte of [0x00, 0x20, 0x2e, 0x5c, 0xff]) {
      query[13] = byte;
      const answer = respondTo(query, 'udp', known);
      expect(read(answer)).toMatchObject({ rcode: 'NXDOMAIN', authorities: [{ type: 'SOA', name: 'quorate' }] });
      expect(answer?.subarray(12, query.length)).toEqual(query.subarray(12));
    }
  });

  test('with a dot inside a label does not match another name', () => {
    const query = queryFor('compute.default.service.quorate', 'A');
    expect(read(respondTo(query, 'udp', known))).toMatchObject({ rcode: 'NOERROR' });
    // One label "compute.default" instead of two.
    query[12] = 15;
    query[20] = 0x2e;
    expect(read(respondTo(query, 'udp', known))).toMatchObject({ rcode: 'NXDOMAIN' });
  });

  test('of random bytes causes no crash and no oversized response', () => {
    const random = seededRandom(11);
    const query = queryFor(name, 'SRV', edns(1_232));
    for (let n = 0; n < 5_000; n++) {
      const bytes = Buffer.from(query.subarray(0, 12 + Math.floor(random() * (query.length - 11))));
      for (let flips = Math.floor(random() * 6); flips >= 0; flips--)
        bytes[Math.floor(random() * bytes.length)] = Math.floor(random() * 256);
      const answer = respondTo(bytes, 'udp', hundred);
      if (!answer) continue;
      const { id, bytes: length } = read(answer);
      if (length > 1_232 || id !== bytes.readUInt16BE(0)) throw new Error(`wrong for ${bytes.toString('hex')}`);
    }
  });
});

describe('classes (RFC 1035 §3.2.4)', () => {
  const known = zoneOf({ address: '10.0.0.1' });
  const asked = (type: number): Buffer => {
    const query = queryFor(name, 'A', edns(1_232));
    query.writeUInt16BE(type, query.length - 13);
    return query;
  };

  test.each([
    [1, 'NOERROR', true, 1],
    [3, 'REFUSED', false, 0],
    [7, 'REFUSED', false, 0],
    [0, 'REFUSED', false, 0],
    [0x8001, 'REFUSED', false, 0],
    // No server is authoritative for all classes (§6.2).
    [255, 'NOERROR', false, 1],
  ])('%i is echoed, with %s', (type, rcode, authoritative, answers) => {
    const query = asked(type);
    const answer = respondTo(query, 'udp', known);
    expect(answer?.subarray(12, query.length - 11)).toEqual(query.subarray(12, -11));
    const found = read(answer);
    expect(found).toMatchObject({ rcode, flag_aa: authoritative });
    expect(found.answers).toHaveLength(answers);
  });
});

test('the RD flag is echoed, and RA is not set (RFC 1035 §4.1.1)', () => {
  const query = queryFor(name, 'A', { flags: 0x100 });
  expect(read(respondTo(query, 'udp', hundred))).toMatchObject({ flag_rd: true, flag_ra: false });
});

/**
 * Builds a query with the longest possible chain of compression pointers (RFC 1035 §4.1.4), filled with records whose
 * names point to the end of the chain.
 */
function pointers(): Buffer {
  const query = Buffer.alloc(65_535);
  // A question for the root name, then a record of an unknown type that holds the chain.
  query.writeUInt16BE(1, 13);
  query.writeUInt16BE(1, 15);
  let end = 12 + 5;
  const chain = end + 11;
  const length = 16_000;
  query.writeUInt16BE(length, end + 9);
  let last = chain;
  for (let at = chain + 1; at + 2 <= chain + length; at += 2) {
    query.writeUInt16BE(0xc000 | last, at);
    last = at;
  }
  end = chain + length;
  let records = 1;
  for (; end + 12 <= query.length; end += 12) {
    query.writeUInt16BE(0xc000 | last, end);
    records++;
  }
  query.writeUInt16BE(1, 4);
  query.writeUInt16BE(records, 6);
  return query.subarray(0, end);
}
