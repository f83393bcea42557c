/** The mistakes that the noisy team makes, one per row. */
import { createServer } from 'node:net';
import { setTimeout as pause } from 'node:timers/promises';
import { kvService, leaseService, watchService } from '../../src/wire/proto/gen/etcd.js';
import { configService, proposalService, registryService } from '../../src/wire/proto/gen/quorate.js';
import { CallFailed, call } from '../driver/ask.js';
import { Connection } from '../driver/connection.js';
import { prefixed } from '../driver/frames.js';
import { inParallel } from '../in-parallel.js';
import { listen } from './listen.js';

/** Both teams publish and register in this namespace, as all users of Consul or Eureka do. */
export const namespace = 'shared';

/** How many of the noisy team's requests succeeded and failed. */
export interface Tally {
  accepted: number;
  rejected: number;
}

export interface Row {
  readonly name: string;
  readonly about: string;
  readonly user: 'noisy' | 'reader';
  /** Extra lines for the settings file. */
  readonly settings?: string;
  /** Starts the load, which goes on until the process exits. */
  run(endpoints: readonly string[], tally: Tally): Promise<unknown>;
}

type Request = (connection: Connection, n: number) => Promise<unknown>;

/** Resolves to whether the request was accepted. */
function counted(request: Promise<unknown>, tally: Tally): Promise<boolean> {
  return request.then(
    () => {
      tally.accepted++;
      return true;
    },
    (error: unknown) => {
      if (!(error instanceof CallFailed)) throw error;
      tally.rejected++;
      return false;
    },
  );
}

/** Repeats a request without pause or backoff, on connections to all members, and reconnects if necessary. */
function loop(connections: number, callers: number, request: Request): Row['run'] {
  let next = 0;
  const onConnection = async (address: string, tally: Tally): Promise<never> => {
    for (;;) {
      const connection = await Connection.open(address);
      const caller = async (): Promise<void> => {
        while (!connection.isBroken) await counted(request(connection, next++), tally);
      };
      await Promise.all(Array.from({ length: callers }, caller));
    }
  };
  return (endpoints, tally) =>
    Promise.all(
      Array.from({ length: connections }, (_, i) => onConnection(endpoints[i % endpoints.length] ?? '', tally)),
    );
}

/** Each instance belongs to a service of its own, and its target accepts connections but never responds. */
function hangingChecks(count: number): Row['run'] {
  return async ([address = ''], tally) => {
    const port = await listen(createServer((socket) => socket.on('error', () => {}).resume()));
    const connection = await Connection.open(address);
    const checks = [{ http: {}, intervalMs: 60_000, timeoutMs: 60_000 }];
    await inParallel(count, 32, async (n) => {
      const instance = { namespace, service: `noisy-${n}`, id: 'a', address: '127.0.0.1', port, checks };
      const register = () => call(connection, registryService.register, { instance, ttlMs: 600_000 }, patienceMs);
      // The write rate limit must not reduce the number of checks.
      while (!(await counted(register(), tally))) await pause(50);
    });
  };
}

/** Opens watches and never closes one, while the key that they watch keeps changing. */
async function leakWatches(endpoints: readonly string[], tally: Tally): Promise<void> {
  const { watch } = watchService;
  const key = Buffer.from('/noisy/watched');
  const request = prefixed(watch.request.encode({ create_request: { key } }));
  const onMessage = (bytes: Buffer, start: number, end: number): void => {
    const { created, canceled } = watch.response.decode(Buffer.from(bytes.subarray(start, end)));
    if (canceled) tally.rejected++;
    else if (created) tally.accepted++;
  };
  const open = (address: string) => Connection.open(address);
  const connections = await Promise.all([...endpoints, ...endpoints, ...endpoints].map(open));
  const streams = connections.map((each) => each.stream(watch.path, request, { onMessage, onEnd: () => {} }));
  const writer = await open(endpoints[0] ?? '');
  for (;;) {
    for (const stream of streams) for (let i = 0; i < 250; i++) stream.writePrefixed(request);
    await Promise.all([counted(call(writer, kvService.put, { key }, patienceMs), tally), pause(200)]);
  }
}

/** Longer than a row runs. */
const patienceMs = 600_000;
const large = Buffer.alloc(500_000, 'x');
const small = Buffer.alloc(100, 'x');
/** Takes exponential time to fail the pattern of the noisy team's schema. */
const slowValue = Buffer.from(`${'a'.repeat(60)}b`);
export const slowSchema = { name: `${namespace}/noisy/slow-*`, schema: { pattern: '^(a+)+$' } };

export const rows: readonly Row[] = [
  {
    name: 'leases',
    about: 'A user with read-only access creates leases in a loop',
    user: 'reader',
    // Without a quota on leases, the loop fills this in seconds.
    settings: 'quota: 4MiB',
    run: loop(3, 16, (connection) => call(connection, leaseService.leaseGrant, { TTL: '3600' }, patienceMs)),
  },
  {
    name: 'overwrite',
    about: 'Overwrites one 500 kB key in a loop',
    user: 'noisy',
    run: loop(3, 1, (connection) =>
      call(connection, kvService.put, { key: Buffer.from('/noisy/large'), value: large }, patienceMs),
    ),
  },
  { name: 'checks', about: 'Registers 300 checks that hang', user: 'noisy', run: hangingChecks(300) },
  { name: 'checks-3000', about: 'Registers 3,000 checks that hang', user: 'noisy', run: hangingChecks(3_000) },
  {
    name: 'schema',
    about: 'Submits a slow schema pattern from 8 clients to each member',
    user: 'noisy',
    run: loop(24, 1, (connection, n) =>
      call(connection, configService.put, { namespace, key: `noisy/slow-${n}`, value: slowValue }, patienceMs),
    ),
  },
  {
    name: 'proposals',
    about: 'Opens proposals for its own documents in a loop',
    user: 'noisy',
    run: loop(3, 4, (connection, n) => {
      const changes = [{ namespace, key: `noisy/proposed-${n}`, put: { value: small } }];
      return call(connection, proposalService.propose, { changes }, patienceMs);
    }),
  },
  {
    name: 'writes',
    about: 'Sends small puts from 3,072 callers on 96 connections',
    user: 'noisy',
    run: loop(96, 32, (connection, n) =>
      call(connection, kvService.put, { key: Buffer.from(`/noisy/${n % 1_000}`), value: small }, patienceMs),
    ),
  },
  { name: 'watches', about: 'Leaks 11,000 watches a second on a changing key', user: 'noisy', run: leakWatches },
];
