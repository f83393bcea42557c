import { corrupt } from '../mutations.js';
import { type Fields, isList, toBytes, toInteger, type Value } from '../value.js';
import type { Transport } from '../wire/dns.js';
import { register } from './native.js';
import type { Operation } from './operation.js';

const types = { A: 1, SOA: 6, PTR: 12, SRV: 33, OPT: 41, ANY: 255 };

function shorts(...values: (Value | undefined)[]): Buffer {
  const bytes = Buffer.alloc(2 * values.length);
  for (const [at, value] of values.entries()) bytes.writeUInt16BE(Number(BigInt.asUintN(16, toInteger(value))), 2 * at);
  return bytes;
}

/** A label of more than 63 bytes gets a length that means something else, such as a pointer. */
function encodeQuery({ flags, questions, labels, type, class: queryClass, udpSize, ednsFlags }: Fields): Buffer {
  const name = (isList(labels) ? labels : [labels]).map(toBytes).flatMap((label) => [Buffer.of(label.length), label]);
  const question = [...name, Buffer.of(0), shorts(type, queryClass)];
  const edns = udpSize === undefined ? [] : [Buffer.of(0), shorts(types.OPT, udpSize, ednsFlags, 0, 0)];
  return Buffer.concat([shorts(1, flags, questions, 0, 0, edns.length > 0), ...question, ...edns]);
}

function query(transport: Transport, type: keyof typeof types, name: string): Operation {
  const labels = name.split('.');
  return {
    name: `dns ${transport} ${type} ${name}`,
    sample: { flags: 0x100, questions: 1, labels, type: types[type], class: 1, udpSize: 1_232, ednsFlags: 0 },
    needs: name.includes('$n') ? [register] : [],
    async send(input, { link: { dns }, corruption }) {
      await dns?.client.send(dns.address, transport, corrupt(encodeQuery(input), corruption));
      return { kind: 'accepted', text: '' };
    },
  };
}

export const dnsOperations: readonly Operation[] = [
  query('udp', 'A', 'native-$n.default.service.quorate'),
  query('tcp', 'SRV', '_metrics._tcp.native-$n.default.1-0.quorate'),
  query('udp', 'ANY', '7f000001.addr.quorate'),
  query('tcp', 'SOA', 'quorate'),
  query('udp', 'SRV', 'v1.native-$n.service.dc1.consul'),
  query('tcp', 'ANY', 'localhost.node.consul'),
  query('udp', 'PTR', '1.0.0.127.in-addr.arpa'),
];
