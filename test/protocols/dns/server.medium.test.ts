/** Tests the DNS port with Node's standard resolver (c-ares). */
import { Resolver } from 'node:dns/promises';
import { connect } from 'node:net';
import { afterEach, beforeEach, describe, expect, onTestFinished, test, vi } from 'vitest';
import { ExitCode, FatalError } from '../../../src/base/errors.js';
import { silentLog } from '../../../src/base/log.js';
import { DnsServer, type DnsServerOptions } from '../../../src/protocols/dns/server.js';
import { Freshness } from '../../../src/server/call/freshness.js';
import { FakeReplica } from '../../support/fake-replica.js';
import { freePort } from '../../support/ports.js';
import { deregister, register } from '../../support/registered.js';
import { until } from '../../support/until.js';
import { queryFor, read } from './zones.js';

const name = 'compute.prod.service.quorate';
let replica: FakeReplica;
let server: DnsServer;
let resolver: Resolver;

function serverOn(port: number, options: Partial<DnsServerOptions> = {}): DnsServer {
  const address = { host: '127.0.0.1', port };
  return new DnsServer({
    address,
    nameServers: [],
    replica,
    namespace: 'prod',
    consul: { datacenter: 'dc1', namespace: 'default' },
    ttlSeconds: 0,
    random: Math.random,
    log: silentLog,
    ...options,
  });
}

beforeEach(async () => {
  replica = new FakeReplica();
  server = serverOn(await freePort());
  await server.start();
  resolver = new Resolver({ timeout: 2_000, tries: 10 });
  resolver.setServers([`127.0.0.1:${server.port}`]);
});
afterEach(() => {
  resolver.cancel();
  server.stop();
  replica.hub.close();
});

/** Returns the records or the error code. */
const outcomeOf = <T>(records: Promise<T>): Promise<T | string> =>
  records.catch((error: unknown) => (error as NodeJS.ErrnoException).code ?? String(error));

test('a resolver follows the instances', async () => {
  await until('the member is up to date', async () => (await outcomeOf(resolver.resolve4(name))) === 'ENOTFOUND');
  register(replica);
  register(replica, { id: 'i2', address: '::1', port: 5_002, weight: 30, ports: { metrics: 9_100 } });
  expect(await resolver.resolve4(name)).toEqual(['10.0.0.1']);
  expect(await resolver.resolve6(name)).toEqual(['::1']);
  expect(await resolver.resolve4('compute.service.quorate')).toEqual(['10.0.0.1']);
  expect((await resolver.resolveSrv(name)).sort((a, b) => a.port - b.port)).toMatchObject([
    { name: '0a000001.addr.quorate', port: 5_000, priority: 0, weight: 100 },
    { name: '00000000000000000000000000000001.addr.quorate', port: 5_002, weight: 30 },
  ]);
  expect(await resolver.resolveSrv(`_metrics._tcp.${name}`)).toMatchObject([{ port: 9_100 }]);

  const name1 = { namespace: 'prod', service: 'compute', instance: 'i1' };
  replica.apply({ kind: 'setStatus', ...name1, status: 'DRAINING', reason: '', atMs: 1 });
  expect(await outcomeOf(resolver.resolve4(name))).toBe('ENODATA');
  deregister(replica, 'i1');
  deregister(replica, 'i2');
  expect(await outcomeOf(resolver.resolve4(name))).toBe('ENOTFOUND');
});

test('an instance disappears when its lease expires', async () => {
  register(replica);
  await until('it is reported', async () => Array.isArray(await outcomeOf(resolver.resolve4(name))));
  replica.advance(60_001);
  expect(await outcomeOf(resolver.resolve4(name))).toBe('ENOTFOUND');
});

test('all instances registered before startup are served', async () => {
  for (let i = 0; i < 450; i++) register(replica, { id: `i${i}`, address: `10.0.${i >> 8}.${i & 255}` });
  const late = serverOn(await freePort());
  try {
    await late.start();
    resolver.setServers([`127.0.0.1:${late.port}`]);
    // The answer is too large for UDP, so the resolver retries over TCP.
    const all = await until('all instances resolve', async () => {
      const found = await outcomeOf(resolver.resolve4(name));
      return Array.isArray(found) ? found : undefined;
    });
    expect(new Set(all).size).toBe(450);
  } finally {
    late.stop();
  }
});

test('changes during the initial load are not lost, even if they are compacted', async () => {
  for (let i = 0; i < 450; i++) register(replica, { id: `i${i}`, address: `10.0.${i >> 8}.${i & 255}` });
  const late = serverOn(await freePort());
  try {
    await late.start();
    for (let i = 0; i < 449; i++) deregister(replica, `i${i}`);
    replica.apply({ kind: 'compact', revision: replica.machine.revision });
    resolver.setServers([`127.0.0.1:${late.port}`]);
    await until('only the last instance resolves', async () => {
      const found = await outcomeOf(resolver.resolve4(name));
      return Array.isArray(found) && found.join() === '10.0.1.193';
    });
  } finally {
    late.stop();
  }
});

test('a member that has stepped aside closes its UDP port until it is back', async () => {
  const hasSteppedAside = vi.spyOn(replica, 'hasSteppedAside').mockReturnValue(true);
  for (const listener of replica.stepAsideListeners) listener();
  expect(await outcomeOf(resolver.resolve4(name))).toMatch(/ECONNREFUSED|ETIMEOUT/);
  hasSteppedAside.mockRestore();
  await until('it is back', async () => (await outcomeOf(resolver.resolve4(name))) === 'ENOTFOUND');
});

test('a member that the leader has left behind sends resolvers to another one until it has caught up', async () => {
  const freshness = new Freshness(replica);
  const behind = serverOn(await freePort(), { freshness });
  onTestFinished(() => behind.stop());
  register(replica);
  await behind.start();
  resolver.setServers([`127.0.0.1:${behind.port}`]);
  const isServed = async () => Array.isArray(await outcomeOf(resolver.resolve4(name)));
  await until('it serves', isServed);

  // In a partition, the resolver may reach no better member.
  Object.assign(replica, { quorum: false, leaderContactAgeMs: 60_000 });
  freshness.check();
  expect([freshness.isCutOff, await isServed()]).toEqual([true, true]);

  const lag = { isDisconnected: true, missesCommits: true };
  const status = vi.spyOn(replica, 'status').mockReturnValue({ ...replica.status(), lag });
  freshness.check();
  expect(await outcomeOf(resolver.resolve4(name))).toMatch(/ECONNREFUSED|ETIMEOUT/);

  status.mockRestore();
  Object.assign(replica, { quorum: true, leaderContactAgeMs: 0 });
  freshness.check();
  await until('it serves again', isServed);
});

test('a member that cannot confirm that it is up to date returns SERVFAIL', async () => {
  replica.quorum = false;
  const late = serverOn(await freePort());
  try {
    await late.start();
    resolver.setServers([`127.0.0.1:${late.port}`]);
    expect(await outcomeOf(resolver.resolve4(name))).toBe('ESERVFAIL');
    replica.quorum = true;
    await until('it is up to date', async () => (await outcomeOf(resolver.resolve4(name))) === 'ENOTFOUND');
    // Once it has caught up, the member keeps serving its local state without a quorum.
    register(replica);
    replica.quorum = false;
    expect(await resolver.resolve4(name)).toEqual(['10.0.0.1']);
    replica.differsFromMajority = true;
    expect(await outcomeOf(resolver.resolve4(name))).toBe('ESERVFAIL');
  } finally {
    late.stop();
  }
});

describe('over TCP', () => {
  /** Sends the pieces in sequence and returns the responses. */
  function exchange(pieces: readonly Buffer[], answers: number): Promise<Buffer[]> {
    return new Promise((resolve, reject) => {
      const socket = connect({ port: server.port, host: '127.0.0.1', noDelay: true });
      let seen = Buffer.alloc(0);
      const found: Buffer[] = [];
      const finish = (): void => {
        socket.destroy();
        resolve(found);
      };
      socket.on('data', (bytes) => {
        seen = Buffer.concat([seen, bytes]);
        while (seen.length >= 2 && seen.length >= 2 + seen.readUInt16BE(0)) {
          const end = 2 + seen.readUInt16BE(0);
          found.push(seen.subarray(2, end));
          seen = seen.subarray(end);
        }
        if (found.length === answers) finish();
      });
      socket.on('close', finish);
      socket.on('error', reject);
      const next = (at: number): void => {
        const piece = pieces[at];
        if (piece && !socket.destroyed) socket.write(piece, () => setImmediate(() => next(at + 1)));
      };
      socket.on('connect', () => next(0));
    });
  }
  const framed = (query: Buffer): Buffer => Buffer.concat([Buffer.from([0, query.length]), query]);

  test('queries may be pipelined and fragmented', async () => {
    register(replica);
    const two = Buffer.concat([framed(queryFor(name, 'A')), framed(queryFor(name, 'SRV'))]);
    const bytes = [...two].map((byte) => Buffer.from([byte]));
    for (const pieces of [[two], bytes]) {
      const answers = await exchange(pieces, 2);
      expect(answers.map((answer) => read(answer).questions?.[0]?.type)).toEqual(['A', 'SRV']);
    }
  });

  test('a flood of queries is answered completely, with backpressure', async () => {
    const many = 3_000;
    const flood = Buffer.concat(Array.from({ length: many }, () => framed(queryFor(name, 'A'))));
    expect(await exchange([flood], many)).toHaveLength(many);
  });

  test('the connection is closed after a message that is not a query', async () => {
    const answer = framed(queryFor(name, 'A'));
    answer[4] = 0x80;
    expect(await exchange([answer], 1)).toEqual([]);
  });
});

test('a port that is in use causes a fatal error with advice', async () => {
  const second = serverOn(server.port);
  const error = await second.start().then(
    () => undefined,
    (thrown: unknown) => thrown,
  );
  expect(error).toBeInstanceOf(FatalError);
  expect(error).toMatchObject({ exitCode: ExitCode.PORT });
  expect(String(error)).toContain('change the dns address in the settings');
});

test('stopping the server closes its connections and port', async () => {
  const socket = connect({ port: server.port, host: '127.0.0.1' });
  const closed = new Promise((resolve) => socket.on('close', resolve));
  await new Promise((resolve) => socket.on('connect', resolve));
  await until('it is accepted', () => new Promise<boolean>((resolve) => setImmediate(() => resolve(true))));
  server.stop();
  await closed;
  const again = serverOn(await freePort());
  await again.start();
  again.stop();
});
