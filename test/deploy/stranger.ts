/**
 * A client without credentials, on another of the test's hosts. It asks each member for data from the moment that the
 * member's client port opens. Like any stranger it lacks the CA, so it accepts every certificate.
 */
import { once } from 'node:events';
import { connect as connectHttp2 } from 'node:http2';
import { Agent, request } from 'node:https';
import { connect } from 'node:net';
import { text } from 'node:stream/consumers';
import { setTimeout as delay } from 'node:timers/promises';
import { expect } from 'vitest';
import { until } from '../support/until.js';

const port = 7101;
const key = btoa('stranger');

/** Resolves to the status and the start of the body, and rejects if the connection fails. */
type Attempt = (host: string, agent: Agent, signal: AbortSignal) => Promise<string>;

const http =
  (method: string, path: string, body?: object): Attempt =>
  async (host, agent, signal) => {
    const headers = { 'content-type': 'application/json' };
    const sent = request({ host, port, method, path, headers, agent, signal }).end(body && JSON.stringify(body));
    const [response] = await once(sent, 'response');
    return `${response.statusCode} ${(await text(response)).slice(0, 300)}`;
  };

const backup: Attempt = (host, _agent, signal) => {
  const session = connectHttp2(`https://${host}:${port}`, { rejectUnauthorized: false });
  const headers = {
    ':method': 'POST',
    ':path': '/quorate.v1.ClusterService/Snapshot',
    'content-type': 'application/grpc',
  };
  return new Promise<string>((resolve, reject) => {
    session.on('error', reject);
    const onStatus = ({ 'grpc-status': status }: Record<string, unknown>) => status && resolve(`grpc ${status}`);
    session
      .request(headers, { signal })
      .on('response', onStatus)
      .on('trailers', onStatus)
      .on('data', () => resolve('a part of a backup'))
      .on('error', reject)
      .on('close', () => reject(new Error('the stream was closed')))
      .end(Buffer.alloc(5));
  }).finally(() => session.destroy());
};

/** Stale reads are included, because they do not wait for a leader. */
const attempts: Readonly<Record<string, Attempt>> = {
  'get a document': http('GET', '/api/v1/config/prod/greeting'),
  'put an etcd key': http('POST', '/v3/kv/put', { key }),
  'get a stale etcd key': http('POST', '/v3/kv/range', { key, serializable: true }),
  'get a stale Consul key': http('GET', '/v1/kv/stranger?stale'),
  'download a backup': backup,
};

/** As in etcd, its gateway denies an anonymous request with 400. */
const denial = /^(?:40[13] |400 .*user name is empty|grpc 16$)/;
const unavailable = /^(?:50[034] |grpc 14$)/;

export class Stranger {
  private readonly stopping = new AbortController();
  private readonly agent = new Agent({ keepAlive: true, rejectUnauthorized: false });
  private readonly visits = new Map<string, Promise<unknown>>();
  /** The hosts whose port was seen closed, which shows that the requests began when it opened. */
  private readonly early = new Set<string>();
  private readonly denied = new Set<string>();
  private readonly served = new Map<string, string>();
  private readonly timer: NodeJS.Timeout;

  /** Create it before the members start. @param hosts returns the members' addresses, which a pod gets late */
  constructor(private readonly hosts: () => readonly string[]) {
    this.timer = setInterval(() => {
      for (const host of hosts()) if (!this.visits.has(host)) this.visits.set(host, this.visit(host));
    }, 5).unref();
  }

  /** Waits until each member has denied each request, stops, and asserts that no request was served. */
  async expectDenied(): Promise<void> {
    const total = () => this.hosts().length * Object.keys(attempts).length;
    try {
      await until('every request was denied', () => this.served.size > 0 || this.denied.size >= total(), 60_000);
    } finally {
      await this.stop();
    }
    expect(Object.fromEntries(this.served)).toEqual({});
    expect(this.hosts()).not.toEqual([]);
    expect([...this.early].sort()).toEqual(this.hosts().toSorted());
  }

  async stop(): Promise<void> {
    clearInterval(this.timer);
    this.stopping.abort();
    await Promise.all(this.visits.values());
    this.agent.destroy();
  }

  private async visit(host: string): Promise<void> {
    while (!this.stopping.signal.aborted && !(await this.isOpen(host))) await delay(5);
    await Promise.all(Object.entries(attempts).map(([name, attempt]) => this.repeat(host, name, attempt)));
  }

  private isOpen(host: string): Promise<boolean> {
    const socket = connect({ host, port });
    return once(socket, 'connect', { signal: AbortSignal.timeout(1_000) })
      .then(
        () => true,
        ({ code }: NodeJS.ErrnoException) => {
          if (code === 'ECONNREFUSED') this.early.add(host);
          return false;
        },
      )
      .finally(() => socket.destroy());
  }

  private async repeat(host: string, name: string, attempt: Attempt): Promise<void> {
    const { signal } = this.stopping;
    const label = `${name} at ${host}`;
    while (!signal.aborted) {
      const outcome = await attempt(host, this.agent, AbortSignal.any([signal])).catch(() => undefined);
      if (outcome !== undefined && denial.test(outcome)) this.denied.add(label);
      else if (outcome !== undefined && !unavailable.test(outcome)) this.served.set(label, outcome);
      // A member that has answered is asked less often, which leaves the CPU to those that are starting.
      await delay(this.denied.has(label) || this.served.has(label) ? 500 : 10);
    }
  }
}
