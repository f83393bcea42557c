import { connect, type Socket } from 'node:net';
import { text } from 'node:stream/consumers';
import { assert, present } from '../../../src/base/assert.js';
import { keyBytes } from '../../../src/base/ids.js';
import { OPEN_ACL } from '../../../src/core/model/znode-acl.js';
import { Op, writeAcl, writeStat } from '../../../src/foreign/zookeeper/records.js';
import type { JuteWriter } from '../../../src/foreign/zookeeper/writer.js';
import { JuteClient, type SessionParams } from '../../../src/programs/import/zookeeper/jute-client.js';
import { until } from '../../support/until.js';
import { type Call, type Reply, readReply, writeCall } from './calls.js';

const eventNames = ['', 'created', 'deleted', 'changed', 'children'];

export function dial(address: string): Socket {
  const [host, port] = address.split(':');
  return connect(Number(port), host).on('error', () => {});
}

/** Sends a four-letter word and returns the response. */
export function sendFourLetterWord(address: string, word: string): Promise<string> {
  const socket = dial(address);
  // A real ZooKeeper that is still starting may neither respond nor close the connection.
  socket.setTimeout(30_000, () => socket.destroy(new Error(`${address} did not respond to ${word}`)));
  socket.write(word);
  return text(socket);
}

/** Returns the figures of `mntr`, by their names without `zk_`. */
export async function monitor(address: string): Promise<Record<string, string>> {
  const lines = (await sendFourLetterWord(address, 'mntr')).matchAll(/^zk_(\w+)\t(.*)$/gm);
  return Object.fromEntries([...lines].map(([, name, value]) => [name, value]));
}

/**
 * One connection of a session. Every request checks that its reply arrives in order, is fully parsed, and has no lower
 * zxid than earlier replies.
 */
export class Client {
  readonly events: string[] = [];
  /** For each reply, the number of events received before it. */
  readonly eventsBefore: number[] = [];
  readonly closed: Promise<unknown>;

  private constructor(
    readonly wire: JuteClient,
    readonly terms: SessionParams,
    public zxid: number,
  ) {
    wire.onEvent = (type, path) => this.events.push(`${eventNames[type]} ${keyBytes(path)}`);
    wire.onReply = () => this.eventsBefore.push(this.events.length);
    this.closed = new Promise((resolve) => wire.socket.on('close', resolve));
  }

  static async open(address: string, terms: Partial<SessionParams> = {}, zxid = 0): Promise<Client> {
    const wire = new JuteClient(dial(address));
    return new Client(wire, await wire.handshake(terms, zxid), zxid);
  }

  /** Opens a session, retrying until the server is ready. */
  static openWithRetry(...given: Parameters<typeof Client.open>): Promise<Client> {
    return until('the server creates a session', () => Client.open(...given).catch(() => undefined), 60_000, 100);
  }

  /** Resumes the session on a new connection. */
  moveTo(address: string): Promise<Client> {
    return Client.open(address, this.terms, this.zxid);
  }

  async send(call: Call): Promise<Reply> {
    const { zxid, code, body } = await this.wire.call(Op[call.op], (out) => writeCall(out, call));
    assert(zxid <= 0 || zxid >= this.zxid, `zxid ${zxid} comes after ${this.zxid}`);
    this.zxid = Math.max(zxid, this.zxid);
    const response = readReply(body, Op[call.op], code);
    assert(body.remaining === 0, `the reply to ${call.op} has ${body.remaining} bytes too many`);
    return response;
  }

  request(op: Call['op'], path = '/', rest: Partial<Call> = {}): Promise<Reply> {
    return this.send({ op, path, ...rest });
  }

  async code(...call: Parameters<Client['request']>): Promise<string> {
    return (await this.request(...call)).code;
  }

  async must(...call: Parameters<Client['request']>): Promise<Reply> {
    const response = await this.request(...call);
    assert(response.code === 'ok', `${call[0]} ${call[1]}: ${response.code}`);
    return response;
  }

  /** Syncs, then returns the events received since the previous call. */
  async takeEvents(): Promise<string[]> {
    await this.must('sync');
    this.eventsBefore.length = 0;
    return this.events.splice(0);
  }
}

/** Moves a member's zxids to the start of a ZooKeeper epoch. */
export async function skipToEpoch(client: Client, epoch: number): Promise<string> {
  const stat = present((await client.must('exists')).stat, 'the root has a stat');
  const write = (out: JuteWriter) => writeStat(writeAcl(out.text('/').text(''), OPEN_ACL), stat).long(epoch * 2 ** 32);
  return (await client.wire.call(Op.restore, write)).code === 0 ? 'ok' : 'rejected';
}
