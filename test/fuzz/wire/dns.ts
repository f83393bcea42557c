/** A DNS client that sends arbitrary bytes and validates every reply with dns-packet. */
import { createSocket } from 'node:dgram';
import { once } from 'node:events';
import { connect } from 'node:net';
import { buffer } from 'node:stream/consumers';
import dnsPacket, { type DecodedPacket, type RecordType } from 'dns-packet';
import { until } from '../../support/until.js';
import { abridged, Failure } from '../failure.js';
import { hangMs } from './http.js';

export type Transport = 'udp' | 'tcp';

/** Mutated queries have lower IDs, unless they are corrupted. */
const firstId = 0x1000;
const retryMs = 1_000;

export class DnsClient {
  /** Replies over UDP that are not valid DNS. */
  readonly malformed: string[] = [];
  private readonly socket = createSocket('udp4');
  private readonly waiting = new Map<number, (reply: Buffer) => void>();
  private asked = 0;

  private constructor() {
    this.socket.on('message', (reply) => {
      const take = reply.length >= 2 && this.waiting.get(reply.readUInt16BE(0));
      const problem = take ? take(reply) : problemIn(reply);
      if (problem) this.malformed.push(problem);
    });
  }

  static async open(): Promise<DnsClient> {
    const client = new DnsClient();
    await once(client.socket.bind(0, '127.0.0.1'), 'listening');
    return client;
  }

  get port(): number {
    return this.socket.address().port;
  }

  /** Sends a query that may get no reply. @throws Failure if a reply over TCP is malformed */
  async send(server: string, transport: Transport, query: Buffer): Promise<void> {
    if (transport === 'udp') this.socket.send(query.subarray(0, 60_000), portOf(server), '127.0.0.1');
    else {
      const reply = await overTcp(server, query.subarray(0, 0xffff)).catch(() => Buffer.alloc(0));
      const problem = reply.length > 0 && problemIn(reply);
      if (problem) throw new Failure(problem);
    }
  }

  /** @throws Failure if the reply does not come or is malformed */
  async ask(server: string, transport: Transport, name: string, type: RecordType): Promise<DecodedPacket> {
    const id = firstId + (this.asked++ % (0x10000 - firstId));
    const query = dnsPacket.encode({ type: 'query', id, questions: [{ name, type }] });
    const reply = await (transport === 'tcp' ? overTcp(server, query) : this.overUdp(server, id, query));
    const problem = problemIn(reply);
    if (problem) throw new Failure(`${type} ${name}: ${problem}`);
    return dnsPacket.decode(reply);
  }

  close(): void {
    this.socket.close();
  }

  /** Retries periodically, because a busy host drops datagrams. */
  private overUdp(server: string, id: number, query: Buffer): Promise<Buffer> {
    const attempt = () =>
      new Promise<Buffer | undefined>((resolve) => {
        this.waiting.set(id, resolve);
        this.socket.send(query, portOf(server), '127.0.0.1');
        setTimeout(resolve, retryMs, undefined).unref();
      });
    return until(`${server} answers a DNS query`, attempt, hangMs).finally(() => this.waiting.delete(id));
  }
}

function portOf(server: string): number {
  return Number(server.split(':')[1]);
}

async function overTcp(server: string, query: Buffer): Promise<Buffer> {
  const socket = connect(portOf(server), '127.0.0.1');
  socket.setTimeout(hangMs, () => socket.destroy(new Failure(`no DNS reply within ${hangMs} ms`)));
  socket.end(Buffer.concat([Buffer.of(query.length >> 8, query.length & 0xff), query]));
  return (await buffer(socket)).subarray(2);
}

function problemIn(reply: Buffer): string | undefined {
  try {
    dnsPacket.decode(reply);
    if (dnsPacket.decode.bytes !== reply.length) throw new Error('bytes are left over');
    return undefined;
  } catch (error) {
    return `malformed DNS reply (${error}): ${abridged(reply.toString('hex'), 600)}`;
  }
}
