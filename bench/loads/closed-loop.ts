/** A closed-loop load: a fixed number of callers, each with one request in flight. */
import { setTimeout as delay } from 'node:timers/promises';
import { type Connection, openAll } from '../driver/connection.js';
import { Caller } from './caller.js';
import { Dice } from './dice.js';
import { Record } from './record.js';
import type { Request } from './requests.js';

/** Callers share connections, as concurrent requests in one program do. */
const callersPerConnection = 64;
/** A request without a response after this time counts as lost. */
const timeoutMs = 30_000;

export interface Callers {
  /** The members' host:port addresses. Callers are spread over them; a single caller uses them round-robin. */
  readonly addresses: readonly string[];
  readonly callers: number;
}

export interface ClosedLoop extends Callers {
  /** Each call picks one at random. */
  readonly requests: readonly Request[];
  readonly warmUpMs: number;
  readonly ms: number;
  /** Called when the measured time begins and ends. */
  readonly onBegin?: (record: Record) => void | Promise<void>;
  readonly onEnd?: () => void | Promise<void>;
}

/** Runs the load. Resolves when all requests have completed. */
export async function runClosedLoop(load: ClosedLoop): Promise<Record> {
  const record = new Record();
  const { requests } = load;
  const draw = (n: number) => {
    const dice = new Dice(n);
    return () => requests[dice.below(requests.length)];
  };
  await withCallers(load, draw, record, async (callers) => {
    await delay(load.warmUpMs);
    await load.onBegin?.(record);
    record.begin();
    await delay(load.ms);
    record.end();
    await load.onEnd?.();
    for (const caller of callers) caller.stop();
  });
  return record;
}

/** Sends each request once. */
export async function runOnce(callers: Callers, requests: Iterable<Request>): Promise<Record> {
  const record = new Record();
  const all = requests[Symbol.iterator]();
  const next = (): Request | undefined => {
    const { done, value } = all.next();
    return done ? undefined : value;
  };
  record.begin();
  await withCallers({ ...callers }, () => next, record, undefined);
  record.end();
  return record;
}

async function withCallers(
  { addresses, callers: count }: Callers,
  next: (caller: number) => () => Request | undefined,
  record: Record,
  run: ((callers: readonly Caller[]) => Promise<void>) | undefined,
): Promise<void> {
  const each = Math.max(1, Math.ceil(count / addresses.length / callersPerConnection));
  // Interleave the addresses, so that adjacent connections go to different members.
  const connections = await openAll(Array.from({ length: each }, () => addresses).flat());
  try {
    const callers = Array.from({ length: count }, (_, n) => {
      const own = connections[n % connections.length];
      const asked: readonly Connection[] = count === 1 || !own ? connections : [own];
      return new Caller(asked, next(n), record);
    });
    for (const caller of callers) caller.start();
    const all = Promise.all(callers.map(({ ended }) => ended));
    if (run) {
      await run(callers);
      const unanswered = await Promise.race([all.then(() => 0), delay(timeoutMs, 1, { ref: false })]);
      if (unanswered > 0) record.fail(`some requests had no response after ${timeoutMs / 1_000} s`);
    } else await all;
  } finally {
    for (const connection of connections) connection.close();
  }
}
