/** Writes and reads one value through each protocol, at a given member. */
import { once } from 'node:events';
import type { IncomingMessage } from 'node:http';
import { Agent, request } from 'node:https';
import { text } from 'node:stream/consumers';
import { present } from '../../src/base/assert.js';
import { asBuffer } from '../../src/base/bytes.js';
import { QuorateError } from '../../src/base/errors.js';
import { kvService } from '../../src/wire/proto/gen/etcd.js';
import { ApiClient, type WireError } from '../server/api-client.js';
import type { TestCluster } from '../support/cluster.js';

/** How a write may fail: the member rejected it, or it had no outcome because of a failover or a slow member. */
export type Setback = 'rejected' | 'unavailable';

export interface Protocol {
  /** @throws for a failure that is no `Setback` */
  write(key: string, value: string): Promise<Setback | undefined>;
  read(key: string): Promise<string | undefined>;
}

export type ProtocolName = 'documents' | 'bulk' | 'etcd' | 'gateway' | 'consul';

/** A bulk write stores its value under this many keys. */
export const bulkKeys = 500;
const timeoutMs = 30_000;
const grpcSetbacks: Readonly<Record<number, Setback>> = { 4: 'unavailable', 8: 'rejected', 14: 'unavailable' };

function setbackOf(error: unknown): Setback {
  const { code, reason } = error as Partial<WireError>;
  const setback = code === undefined ? undefined : grpcSetbacks[code];
  if (setback && reason !== 'NO_SPACE') return setback;
  throw error instanceof QuorateError ? error : new Error(`a write failed with ${JSON.stringify(error)}`);
}

/** Returns why the last attempt failed, even if an earlier one has left the outcome unknown. */
export const reasonOf = ({ reason, metadata }: QuorateError): string => metadata.lastError ?? reason;

const outcomeOf = (write: Promise<unknown>) => write.then(() => undefined, setbackOf);

export class Protocols {
  readonly byName: Readonly<Record<ProtocolName, Protocol>>;
  private readonly etcd: ApiClient;
  private readonly agent: Agent;
  private readonly address: string;

  constructor(cluster: TestCluster, member: string) {
    const ca = Buffer.from(present(cluster.tls?.ca, 'the cluster uses TLS'));
    const client = cluster.pinned(member);
    this.address = cluster.member(member).client;
    this.etcd = new ApiClient(Number(this.address.split(':')[1]), ca);
    this.agent = new Agent({ ca, keepAlive: true });
    const base64 = (plain: string) => Buffer.from(plain).toString('base64');
    const readKey = async (key: string) => (await this.range(key))[0];
    this.byName = {
      documents: {
        write: (key, value) => outcomeOf(client.config.put(`load/${key}`, value, { timeoutMs })),
        read: async (key) => (await client.config.get(`load/${key}`, { timeoutMs }))?.text(),
      },
      bulk: {
        async write(key, value) {
          const writer = client.bulk();
          const puts = Array.from({ length: bulkKeys }, (_, i) => writer.put(`${key}/${i}`, value));
          return outcomeOf(Promise.all(puts).then(() => writer.end()));
        },
        read: async (key) => {
          const values = await this.range(`${key}/`, `${key}0`);
          return values.length === bulkKeys && new Set(values).size === 1 ? values[0] : undefined;
        },
      },
      etcd: {
        write: (key, value) =>
          outcomeOf(this.etcd.call(kvService.put, { key: Buffer.from(key), value: Buffer.from(value) }, deadline())),
        read: readKey,
      },
      gateway: {
        write: (key, value) =>
          this.httpWrite('POST', '/v3/kv/put', JSON.stringify({ key: base64(key), value: base64(value) })),
        read: readKey,
      },
      consul: {
        write: (key, value) => this.httpWrite('PUT', `/v1/kv/${key}`, value),
        read: async (key) => (await this.http('GET', `/v1/kv/${key}?raw`)).body,
      },
    };
  }

  /** Returns the number of keys that one Consul `?recurse` lists, or how it failed. */
  async recurse(prefix: string): Promise<number | Setback> {
    const { status, body } = await this.http('GET', `/v1/kv/${prefix}?recurse`);
    if (status === 200) return (JSON.parse(body) as unknown[]).length;
    if (status === 429 || body.includes('too little free memory')) return 'rejected';
    throw new Error(`listing ${prefix} failed with ${status}: ${body}`);
  }

  /** Reads a range in a txn that also writes, and so cannot be read in pages. */
  readInWrite(key: string, end: string): Promise<WireError> {
    const range = { key: Buffer.from(key), range_end: Buffer.from(end) };
    const success = [{ request_put: { key: Buffer.from('written') } }, { request_range: range }];
    return this.etcd.failure(kvService.txn, { success });
  }

  close(): void {
    this.etcd.close();
    this.agent.destroy();
  }

  private async range(key: string, end = ''): Promise<string[]> {
    const range = { key: Buffer.from(key), range_end: Buffer.from(end) };
    const { kvs } = await this.etcd.call(kvService.range, range, deadline());
    return kvs.map(({ value }) => asBuffer(value).toString());
  }

  private async httpWrite(method: string, path: string, body: string): Promise<Setback | undefined> {
    const response = await this.http(method, path, body).catch(() => undefined);
    if (!response) return 'unavailable';
    if (response.status === 200) return undefined;
    if (response.status === 429 && !response.body.includes('space exceeded')) return 'rejected';
    // Consul reports a lost leader as 500.
    if (response.status >= 500 && !/INTERNAL|NO_SPACE/.test(response.reason)) return 'unavailable';
    throw new Error(`${method} ${path} failed with ${response.status}: ${response.body}`);
  }

  private async http(method: string, path: string, body?: string) {
    const options = { method, agent: this.agent, signal: AbortSignal.timeout(timeoutMs) };
    const sent = request(`https://${this.address}${path}`, options).end(body);
    // A member may respond, and close the connection, before it has read the whole request.
    sent.on('error', () => {});
    const [response] = (await once(sent, 'response')) as [IncomingMessage];
    const reason = String(response.headers['x-quorate-reason']);
    return { status: response.statusCode ?? 0, reason, body: await text(response) };
  }
}

const deadline = () => ({ deadline: Date.now() + timeoutMs });
