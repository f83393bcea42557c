/** Queries the DNS port over UDP and TCP. */
import { createSocket } from 'node:dgram';
import { once } from 'node:events';
import { connect } from 'node:net';
import { type Answer, type DecodedPacket, decode, encode, RECURSION_DESIRED, type RecordType } from 'dns-packet';

const zone = 'service.quorate';
const names = ['web.proto', 'WEB.PROTO', 'other', 'none.proto', 'i2.web.proto'].map((name) =>
  name === 'WEB.PROTO' ? `${name}.Service.Quorate` : `${name}.${zone}`,
);
const types: readonly RecordType[] = ['A', 'AAAA', 'SRV'];
/** UDP packets may be lost. */
const attempts = 10;
const attemptMs = 3_000;

/** Returns each DNS response by its query, in the recorded format. */
export async function dnsAnswers(port: number): Promise<Record<string, unknown>> {
  const found: Record<string, unknown> = {};
  for (const over of ['udp', 'tcp'] as const)
    for (const name of [...names, 'example.com'])
      for (const type of types) {
        const query = encode({ type: 'query', id: 7, flags: RECURSION_DESIRED, questions: [{ type, name }] });
        const answer = await (over === 'udp' ? askByUdp(port, query) : askByTcp(port, query));
        found[`${over} ${type} ${name}`] = {
          code: 'rcode' in answer ? answer.rcode : undefined,
          authoritative: answer.flag_aa,
          answers: sorted(answer.answers ?? []),
          additionals: sorted((answer.additionals ?? []).filter((record) => record.type !== 'OPT')),
        };
      }
  return found;
}

async function askByUdp(port: number, query: Buffer): Promise<DecodedPacket> {
  for (let i = 0; i < attempts; i++) {
    const socket = createSocket('udp4');
    try {
      const answered = once(socket, 'message', { signal: AbortSignal.timeout(attemptMs) });
      socket.send(query, port, '127.0.0.1');
      const [message]: Buffer[] = await answered;
      if (message) return decode(message);
    } catch {
      // Retry.
    } finally {
      socket.close();
    }
  }
  throw new Error(`no UDP response after ${attempts} attempts`);
}

async function askByTcp(port: number, query: Buffer): Promise<DecodedPacket> {
  const socket = connect(port, '127.0.0.1');
  const length = Buffer.alloc(2);
  length.writeUInt16BE(query.length);
  socket.write(Buffer.concat([length, query]));
  let read = Buffer.alloc(0);
  for await (const chunk of socket) {
    read = Buffer.concat([read, chunk]);
    if (read.length > 2 && read.length >= read.readUInt16BE() + 2) break;
  }
  return decode(read.subarray(2));
}

function sorted(records: readonly Answer[]): unknown[] {
  const plain = records.map((record) => {
    const { name, type, ttl, data } = { ttl: undefined, data: undefined, ...record };
    return { name, type, ttl, data };
  });
  return plain.sort((a, b) => (JSON.stringify(a) < JSON.stringify(b) ? -1 : 1));
}
