/** The calls that are compared. Each one checks its response. */
import assert from 'node:assert/strict';
import { setTimeout as delay } from 'node:timers/promises';
import { inParallel } from '../in-parallel.js';
import type { Client, Instance } from './client.js';

/** Returns the nth client. Each has one connection, and consecutive clients use different members. */
export type Clients = (n: number) => Client;
/** Makes the nth call of a row. */
export type Call = (n: number) => Promise<unknown>;

export interface Row {
  readonly name: string;
  readonly callers: number;
  /** The number of calls before the first round. V8 needs thousands to optimize a path. */
  readonly warmUp: number;
  /** The number of calls in each round. */
  readonly calls: number;
  /** The pause after each call. The members' CPU time is then mostly that of idling, and is not reported. */
  readonly pauseMs?: number;
  /** True if a call resolves to the time that counts, in ms. Otherwise its duration counts. */
  readonly timesItself?: boolean;
  /** Stores what the calls need. */
  prepare(clients: Clients): Promise<Call>;
}

const members = 3;
const callers = 96;
const documents = 1_000;
const zones = 10;
const watchers = 100;
const valueBytes = 250;
const scaleUp = { instances: 200, ms: 2_000 };
const scaleUps = { callers: 1, warmUp: 3, calls: 1, pauseMs: 500, timesItself: true };

export const rows: readonly Row[] = [
  { name: 'list-1000', callers: 12, warmUp: 500, calls: 150, prepare: listing(1_000) },
  { name: 'list-20', callers, warmUp: 10_000, calls: 3_000, prepare: listing(20) },
  { name: 'list-selector', callers: 12, warmUp: 500, calls: 150, prepare: listing(1_000, 'zone-0') },
  { name: 'get', callers, warmUp: 15_000, calls: 6_000, prepare: getting },
  { name: 'register', callers, warmUp: 10_000, calls: 2_000, prepare: registering },
  // The pause makes these single registrations, and not a scale-up.
  { name: 'watch', callers: 1, warmUp: 200, calls: 40, pauseMs: 55, prepare: watching },
  { name: 'scale-up', ...scaleUps, prepare: scalingUp('watch', watchers) },
  // Each response has the whole list, and one thread parses all of them.
  { name: 'scale-up-poll', ...scaleUps, prepare: scalingUp('poll', 12) },
  { name: 'put', callers, warmUp: 15_000, calls: 5_000, prepare: putting },
  { name: 'put-1', callers: 1, warmUp: 5_000, calls: 600, prepare: putting },
  // By then the timeline and the retry records are full, so each put also evicts from them.
  { name: 'put-full', callers, warmUp: 110_000, calls: 10_000, prepare: putting },
];

async function putting(clients: Clients): Promise<Call> {
  return (n) => clients(n % members).put(keyOf(n), contentOf(n));
}

async function getting(clients: Clients): Promise<Call> {
  await inParallel(documents, callers, async (n) => void (await clients(0).put(keyOf(n), contentOf(n))));
  return async (n) => assert.equal(await clients(n % members).get(keyOf(n)), contentOf(n % documents));
}

async function registering(clients: Clients): Promise<Call> {
  return (n) => clients(n % members).register(instanceOf(`service-${Math.floor(n / 20)}`, n));
}

function listing(size: number, zone?: string): Row['prepare'] {
  const expected = zone === undefined ? size : size / zones;
  return async (clients) => {
    await inParallel(size, callers, async (n) => void (await clients(0).register(instanceOf('listed', n))));
    return async (n) => assert.equal((await clients(n % members).list('listed', zone)).length, expected);
  };
}

/** A call lasts from a registration until the last watcher has it. */
async function watching(clients: Clients): Promise<Call> {
  let onRegistered = (_id: string): void => {};
  for (let n = 0; n < watchers; n++) await clients(members + n).watch('watched', (id) => onRegistered(id));
  return async (n) => {
    const instance = instanceOf('watched', n);
    let waiting = watchers;
    const seen = new Promise<void>((resolve) => {
      onRegistered = (id) => {
        if (id === instance.id && --waiting === 0) resolve();
      };
    });
    await Promise.all([clients(n % members).register(instance), seen]);
  };
}

/** A call is a scale-up of a new service. It resolves to the 90th percentile of the time until a watcher has an instance. */
function scalingUp(follow: 'watch' | 'poll', followers: number): Row['prepare'] {
  return async (clients) => async (call) => {
    const service = `scaled-${call}`;
    const sentAt = new Map<string, number>();
    const times: number[] = [];
    let onComplete = (): void => {};
    const seen = new Promise<void>((resolve) => {
      onComplete = resolve;
    });
    const onRegistered = (id: string): void => {
      const start = sentAt.get(id);
      if (start !== undefined && times.push(performance.now() - start) === followers * scaleUp.instances) onComplete();
    };
    await clients(0).register(instanceOf(service, scaleUp.instances));
    await inParallel(followers, callers, (n) => clients(members + n)[follow](service, onRegistered));
    const start = performance.now();
    await inParallel(scaleUp.instances, scaleUp.instances, async (n) => {
      // A polled list has one instance per address.
      const instance = { ...instanceOf(service, n), port: 10_000 + n };
      // The time counts from when the registration was due, so a program that falls behind does not hide the delay.
      const dueMs = (n * scaleUp.ms) / scaleUp.instances;
      await delay(dueMs);
      sentAt.set(instance.id, start + dueMs);
      await clients(n % members).register(instance);
    });
    await seen;
    return times.sort((a, b) => a - b)[Math.floor(0.9 * times.length)];
  };
}

function keyOf(n: number): string {
  return `document-${n % documents}`;
}

function contentOf(n: number): string {
  return String(n).padEnd(valueBytes, '.');
}

/** Its JSON has about `valueBytes`. */
function instanceOf(service: string, n: number): Instance {
  const metadata = { team: 'payments', protocol: 'grpc', build: String(n).padEnd(90, '.') };
  return { service, id: `instance-${n}`, address: '127.0.0.1', port: 8_080, zone: `zone-${n % zones}`, metadata };
}
