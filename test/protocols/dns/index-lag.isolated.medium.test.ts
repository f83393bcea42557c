/** A busy member applies changes before its service index gets them. Resolvers would cache a negative response. */
import { createSocket } from 'node:dgram';
import { once } from 'node:events';
import { connect } from 'node:net';
import { afterEach, beforeEach, describe, expect, onTestFinished, test, vi } from 'vitest';
import { limits } from '../../../src/base/limits.js';
import { silentLog } from '../../../src/base/log.js';
import { DnsResolver } from '../../../src/protocols/dns/resolver.js';
import { DnsServer } from '../../../src/protocols/dns/server.js';
import { FakeReplica } from '../../support/fake-replica.js';
import { freePort } from '../../support/ports.js';
import { register } from '../../support/registered.js';
import { until } from '../../support/until.js';
import { type DecodedResponse, queryFor, read } from './zones.js';

const oldName = 'compute.prod.service.quorate';
const newName = 'new.prod.service.quorate';
let replica: FakeReplica;

const optionsFor = (port: number) => ({
  address: { host: '127.0.0.1', port },
  nameServers: [],
  replica,
  namespace: 'prod',
  consul: { datacenter: 'dc1', namespace: 'prod' },
  ttlSeconds: 1,
  random: Math.random,
  log: silentLog,
});

/** At 0, the hub has no time to deliver changes, as on a starved host. */
const setSliceMs = (sliceMs: number) => Object.assign(replica.hub, { sliceMs });
const summaryOf = ({ rcode, answers = [] }: DecodedResponse) => `${rcode} ${answers.length}`;

beforeEach(() => {
  replica = new FakeReplica();
  register(replica);
});
afterEach(() => {
  vi.useRealTimers();
  replica.hub.close();
});

const transports = {
  udp(port: number, onResponse: (response: Buffer) => void) {
    const socket = createSocket('udp4').on('message', onResponse);
    onTestFinished(() => void socket.close());
    return async (query: Buffer) => socket.send(query, port, '127.0.0.1');
  },
  tcp(port: number, onResponse: (response: Buffer) => void) {
    let unread = Buffer.alloc(0);
    const socket = connect(port, '127.0.0.1').on('data', (bytes) => {
      unread = Buffer.concat([unread, bytes]);
      for (let end: number; unread.length >= 2; unread = unread.subarray(end)) {
        end = 2 + unread.readUInt16BE(0);
        if (unread.length < end) break;
        onResponse(unread.subarray(2, end));
      }
    });
    const connected = once(socket, 'connect');
    onTestFinished(() => void socket.destroy());
    return (query: Buffer) =>
      connected.then(() => socket.write(Buffer.concat([Buffer.from([0, query.length]), query])));
  },
};

test.each([
  ['udp', newName],
  ['tcp', newName],
  ['udp', 'new.service.consul'],
] as const)('over %s, %s resolves once it is registered, and other names do not wait', async (transport, name) => {
  const server = new DnsServer(optionsFor(await freePort()));
  await server.start();
  onTestFinished(() => server.stop());
  const responses: string[] = [];
  let onResponse = () => {};
  const send = transports[transport](server.port, (bytes) => {
    responses.push(`${read(bytes).questions?.[0]?.name} ${summaryOf(read(bytes))}`);
    onResponse();
  });
  const nextResponse = () => new Promise<void>((resolve) => (onResponse = resolve));
  await until('the index is loaded', async () => {
    await Promise.all([nextResponse(), send(queryFor(oldName, 'A'))]);
    return responses.pop()?.endsWith('NOERROR 1');
  });

  // The wait cannot time out while the clock stands still.
  vi.useFakeTimers({ toFake: ['performance'] });
  setSliceMs(0);
  register(replica, { service: 'new' });
  await Promise.all([nextResponse(), send(queryFor(name, 'A')), send(queryFor(oldName, 'A'))]);
  expect(responses).toEqual([`${oldName} NOERROR 1`]);
  setSliceMs(5);
  await nextResponse();
  expect(responses[1]).toBe(`${name} NOERROR 1`);
});

describe('in virtual time', () => {
  let resolver: DnsResolver;

  beforeEach(async () => {
    resolver = new DnsResolver(optionsFor(53));
    resolver.start();
    await until('the index is loaded', () => resolver.isReady);
    vi.useFakeTimers({ toFake: ['performance', 'setTimeout', 'clearTimeout'] });
    setSliceMs(0);
  });
  afterEach(() => resolver.stop());

  /** Returns a function that describes the response so far. */
  function ask(name: string, type = 'A'): () => string {
    const response = resolver.respond(queryFor(name, type), 'udp', undefined);
    let summary = response instanceof Promise ? 'waiting' : summaryOf(read(response));
    if (response instanceof Promise) void response.then((bytes) => (summary = summaryOf(read(bytes))));
    return () => summary;
  }

  async function catchUp(): Promise<void> {
    setSliceMs(5);
    await new Promise(setImmediate);
    setSliceMs(0);
  }

  test('nothing waits while the index is current, even without a quorum', () => {
    replica.quorum = false;
    expect([ask(newName)(), ask(oldName, 'AAAA')()]).toEqual(['NXDOMAIN 0', 'NOERROR 0']);
  });

  test('a negative response waits only for the changes before its query, and needs no quorum', async () => {
    register(replica, { service: 'new' });
    register(replica, { id: 'i2', address: '::1' });
    replica.quorum = false;
    const responses = [ask(newName), ask(oldName, 'AAAA'), ask('unknown.prod.service.quorate')];
    await catchUp();
    register(replica, { service: 'later' });
    await vi.advanceTimersByTimeAsync(5);
    expect(responses.map((response) => response())).toEqual(['NOERROR 1', 'NOERROR 1', 'NXDOMAIN 0']);
  });

  test('after 1 s, an unknown name gets SERVFAIL, and a known one its empty response', async () => {
    register(replica, { service: 'new' });
    const responses = [ask(newName), ask(oldName, 'AAAA')];
    await vi.advanceTimersByTimeAsync(999);
    expect(responses.map((response) => response())).toEqual(['waiting', 'waiting']);
    await vi.advanceTimersByTimeAsync(1);
    expect(responses.map((response) => response())).toEqual(['SERVFAIL 0', 'NOERROR 0']);
    expect(vi.getTimerCount()).toBe(0);
  });

  test('only so many queries wait, and a stop ends their wait', async () => {
    register(replica, { service: 'new' });
    const held = Array.from({ length: limits.dnsWaitingQueries }, () => ask(newName));
    expect([held.at(-1)?.(), ask(newName)(), ask(oldName)()]).toEqual(['waiting', 'SERVFAIL 0', 'NOERROR 1']);
    resolver.stop();
    await vi.advanceTimersByTimeAsync(5);
    expect(new Set(held.map((response) => response()))).toEqual(new Set(['SERVFAIL 0']));
    expect(vi.getTimerCount()).toBe(0);
  });
});
